- name: Read the configuration
  ansible.builtin.command: rota config --output-format json
  register: rota_current
  changed_when: false
  check_mode: false

- name: Reconcile the configuration
  vars:
    # Ansible would write the input, with its passwords, to the host's journal.
    ansible_no_target_syslog: true
    rota_desired: "{{ lookup('template', 'desired.j2', convert_data=false) }}"
    rota_existing: "{{ (rota_current.stdout | from_json).resources.primitives | map(attribute='id') | list }}"
    rota_new_arguments: >-
      {{ (rota_fence_devices + rota_resources) | rejectattr('id', 'in', rota_existing)
         | selectattr('arguments', 'defined') | map(attribute='arguments') | flatten }}
    # The --force of one entry must not lift the guards on pruning.
    rota_forced: "{{ rota_force | bool or ('--force' in rota_new_arguments and not rota_prune | bool) }}"
    rota_options: "{{ (['--prune'] if rota_prune | bool else []) + (['--force'] if rota_forced | bool else []) }}"
  when: rota_desired | trim | length > 0
  block:
    - name: Compare the configuration
      ansible.builtin.command:
        argv: "{{ ['rota', 'config', 'diff', '-'] + rota_options }}"
        stdin: "{{ rota_desired }}"
      register: rota_drift
      failed_when: rota_drift.rc not in [0, 2]
      changed_when: ansible_check_mode and rota_drift.rc == 2
      check_mode: false

    - name: Show the difference and the resulting actions
      ansible.builtin.debug:
        var: rota_drift.stdout_lines
      when: rota_drift.rc == 2

    - name: Apply the configuration
      ansible.builtin.command:
        argv: "{{ ['rota', 'config', 'apply', '-'] + rota_options }}"
        stdin: "{{ rota_desired }}"
      when: rota_drift.rc == 2
      changed_when: true

- name: Wait for the resulting actions
  ansible.builtin.command: rota wait
  changed_when: false
