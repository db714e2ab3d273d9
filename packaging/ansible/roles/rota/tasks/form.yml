# The whole group is asked, even under --limit. A reinstalled host must not create a second cluster.
- name: Find the hosts that are in the cluster
  ansible.builtin.stat:
    path: /etc/rota/rotad.toml
    get_checksum: false
  delegate_to: "{{ item }}"
  loop: "{{ groups[rota_group] }}"
  register: rota_settings
  run_once: true

- name: Choose the host that issues join tokens
  ansible.builtin.set_fact:
    rota_members: "{{ found }}"
    rota_member: "{{ (found + ansible_play_hosts) | first }}"
    rota_identity: "{{ ['--node', rota_node_name] + rota_links | map('regex_replace', '^', '--link=') | list }}"
  vars:
    found: "{{ rota_settings.results | selectattr('stat.exists') | map(attribute='item') | list }}"

- name: Report the hosts that would join
  ansible.builtin.debug:
    msg: "{{ rota_node_name }} would create or join the cluster"
  when: ansible_check_mode and inventory_hostname not in rota_members
  changed_when: true

- name: Create the cluster
  when: rota_members | length == 0 and inventory_hostname == rota_member
  any_errors_fatal: true
  block:
    - name: Check that the first host is not a witness
      ansible.builtin.assert:
        that: not rota_witness
        fail_msg: a witness cannot create the cluster; list another host first
        quiet: true

    # Standard output holds a join token.
    - name: Run rota cluster init
      ansible.builtin.shell: "rota cluster init {{ ([rota_cluster_name] + rota_identity) | map('quote') | join(' ') }} >/dev/null"
      changed_when: true

- name: Start the members
  ansible.builtin.systemd:
    name: rotad
    state: started
  when: inventory_hostname in rota_members

- name: Join the cluster
  when: inventory_hostname not in rota_members + [rota_member] and not ansible_check_mode
  block:
    - name: Create a join token
      ansible.builtin.command: rota cluster token --valid 10min
      delegate_to: "{{ rota_member }}"
      register: rota_token
      changed_when: true
      no_log: true

    - name: Run rota cluster join
      ansible.builtin.command:
        argv: "{{ ['rota', 'cluster', 'join', '-'] + rota_identity + (['--witness'] if rota_witness else []) }}"
        stdin: "{{ rota_token.stdout.split() | last }}"
      vars:
        # Ansible would write the input, with its token, to the host's journal.
        ansible_no_target_syslog: true
      changed_when: true
      throttle: 1

- name: Start rotad at boot
  ansible.builtin.systemd:
    name: rotad
    enabled: true
  when: inventory_hostname in rota_members or not ansible_check_mode
