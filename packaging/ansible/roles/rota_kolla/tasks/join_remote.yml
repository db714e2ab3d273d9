- name: Look for the remote node's identity
  ansible.builtin.stat:
    path: /etc/rota/remote-identity
    get_checksum: false
  register: rota_kolla_identity

- name: Join the cluster
  vars:
    is_known: >-
      {{ rota_kolla_host.name in (rota_kolla_status.stdout | from_json).remotes | default([]) | map(attribute='name') }}
  when: not (is_known and rota_kolla_identity.stat.exists)
  block:
    - name: Report the hosts that would join
      ansible.builtin.debug:
        msg: "{{ rota_kolla_host.name }} would join as a remote node"
      when: ansible_check_mode
      changed_when: true

    - name: Create a join token
      ansible.builtin.command:
        argv: >-
          {{ ['rota', 'cluster', 'token', '--remote', rota_kolla_host.name] if is_known
             else ['rota', 'cluster', 'node', 'add-remote', rota_kolla_host.name, rota_kolla_host.address] }}
      delegate_to: "{{ rota_kolla_members[0] }}"
      register: rota_kolla_token
      changed_when: true
      no_log: true
      throttle: 1

    - name: Run rota-remoted join
      ansible.builtin.command:
        cmd: rota-remoted join - --force
        stdin: "{{ rota_kolla_token.stdout | regex_search('(?<=rota-remoted join )\\S+') }}"
      vars:
        # Ansible would write the input, with its token, to the host's journal.
        ansible_no_target_syslog: true
      when: not ansible_check_mode
      changed_when: true

- name: Start rota-remoted
  ansible.builtin.systemd:
    name: rota-remoted
    state: started
    enabled: true
  when: rota_kolla_identity.stat.exists or not ansible_check_mode
