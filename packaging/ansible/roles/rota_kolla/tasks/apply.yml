# Applies the commands in 'desired' as the owner 'owner'.
- name: Reconcile the configuration
  run_once: true
  delegate_to: "{{ rota_kolla_members[0] }}"
  vars:
    # Ansible would write the input, with its passwords, to the host's journal.
    ansible_no_target_syslog: true
  block:
    - name: Compare the configuration
      ansible.builtin.command:
        cmd: rota config diff - --owner {{ owner }}
        stdin: "{{ desired }}"
      register: rota_kolla_drift
      failed_when: rota_kolla_drift.rc not in [0, 2]
      changed_when: ansible_check_mode and rota_kolla_drift.rc == 2
      check_mode: false
      when: rota_kolla_present

    - name: Show the difference and the resulting actions
      ansible.builtin.debug:
        var: rota_kolla_drift.stdout_lines
      when: rota_kolla_drift.rc | default(0) == 2

    - name: Apply the configuration
      ansible.builtin.command:
        cmd: rota config apply - --owner {{ owner }}
        stdin: "{{ desired }}"
      when: rota_kolla_drift.rc | default(0) == 2
      changed_when: true
