- name: Check the settings
  ansible.builtin.assert:
    that: item.holds
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  run_once: true
  loop_control:
    label: "{{ item.name }}"
  loop:
    - name: state
      holds: "{{ rota_kolla_state in ['present', 'absent'] }}"
      otherwise: rota_kolla_state must be present or absent
    - name: globals.yml
      holds: "{{ kolla_internal_vip_address is defined }}"
      otherwise: kolla_internal_vip_address is not set; pass Kolla's globals.yml with -e @FILE
    - name: hosts
      holds: "{{ rota_kolla_nodes | reject('in', ansible_play_hosts) | list | length == 0 }}"
      otherwise: the role changes the hosts together, so all must be reachable, and --limit must not exclude any
    - name: Keepalived
      holds: "{{ rota_kolla_present or enable_keepalived | bool or not enable_haproxy | bool }}"
      otherwise: "nothing would hold the addresses; remove 'enable_keepalived: false' from globals.yml first"
    - name: hacluster
      holds: "{{ not (rota_kolla_masakari and enable_hacluster | bool) }}"
      otherwise: "hacluster's remote nodes use Rota's port 3121; set 'enable_hacluster: false' in globals.yml"
    - name: passwords.yml
      holds: "{{ not rota_kolla_masakari or masakari_keystone_password is defined }}"
      otherwise: masakari_keystone_password is not set; pass Kolla's passwords.yml with -e @FILE

- name: Describe the host
  when: inventory_hostname in rota_kolla_members or inventory_hostname in rota_kolla_nodes
  vars:
    interfaces: "{{ ([api_interface] + rota_kolla_link_interfaces) | unique }}"
    addresses: "{{ lookup('template', 'addresses.j2', convert_data=false) | from_yaml }}"
  block:
    - name: Check that each interface has an address
      ansible.builtin.assert:
        that: addresses[item] | default('') | length > 0
        fail_msg: "{{ inventory_hostname }} has no {{ api_address_family }} address of its own on {{ item }}"
        quiet: true
      loop: "{{ interfaces if inventory_hostname in rota_kolla_members else [api_interface] }}"

    - name: Check that the host can be fenced
      ansible.builtin.assert:
        that: rota_kolla_bmc | length > 0
        fail_msg: "set rota_kolla_bmc for {{ inventory_hostname }}; Rota recovers nothing from a host that it cannot fence"
        quiet: true
      when: rota_kolla_present

    # The variables of other hosts do not include a role's defaults.
    - name: Record the host's settings
      ansible.builtin.set_fact:
        rota_kolla_host:
          # Kolla gives this name to Nova and Masakari.
          name: "{{ ansible_facts.hostname }}"
          address: "{{ addresses[api_interface] }}"
          links: "{{ rota_kolla_link_interfaces | unique | map('extract', addresses) | list }}"
          api: "{{ api_interface }}"
          external: "{{ kolla_external_vip_interface }}"
          bmc: "{{ rota_kolla_bmc }}"
      no_log: true

- name: Check that no two hosts have the same fence device
  ansible.builtin.assert:
    that: twins | length == 0
    fail_msg: "{{ inventory_hostname }} has the same rota_kolla_bmc as {{ twins | join(', ') }}; Rota would power off the wrong host"
    quiet: true
  vars:
    credentials: [username, password, login, passwd]
    own: "{{ rota_kolla_bmc | dict2items | rejectattr('key', 'in', credentials) | items2dict }}"
    twins: >-
      {{ dict(rota_kolla_nodes | zip(rota_kolla_nodes | map('extract', hostvars, ['rota_kolla_host', 'bmc'])
              | map('dict2items') | map('rejectattr', 'key', 'in', credentials) | map('list') | map('items2dict')))
         | dict2items | selectattr('value', 'eq', own) | map(attribute='key') | reject('eq', inventory_hostname) | list }}
  when: rota_kolla_present and inventory_hostname in rota_kolla_nodes and 'pcmk_host_map' not in rota_kolla_bmc

- name: Group the members
  ansible.builtin.group_by:
    key: rota_kolla_cluster
  when: inventory_hostname in rota_kolla_members
  changed_when: false

- name: Find Kolla's units
  ansible.builtin.find:
    paths: /etc/systemd/system
    patterns: kolla-*-container.service
  register: rota_kolla_unit_files

- name: Record the containers that have a unit
  ansible.builtin.set_fact:
    rota_kolla_containers: >-
      {{ rota_kolla_unit_files.files | map(attribute='path')
         | map('regex_replace', '^.*/kolla-(.*)-container[.]service$', '\1') | list }}

# An observer of a unit that does not exist would keep the addresses off every host.
- name: Check that Kolla has deployed the load balancers
  ansible.builtin.assert:
    that: item in rota_kolla_containers
    fail_msg: "{{ inventory_hostname }} has no kolla-{{ item }}-container.service; run kolla-ansible deploy first"
    quiet: true
  loop: >-
    {{ (['haproxy'] + (['proxysql'] if enable_proxysql | bool else []) if rota_kolla_addresses else [])
       + (['keepalived'] if enable_keepalived | bool else []) }}
  when: inventory_hostname in groups['loadbalancer']
