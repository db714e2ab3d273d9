- name: Install the packages that the agents need
  ansible.builtin.package:
    name: "{{ needed }}"
  vars:
    needed: >-
      {{ (['nftables'] if rota_kolla_connection_guard | bool else [])
         + (['python3-keystoneauth1'] if rota_kolla_masakari and inventory_hostname in rota_kolla_members else []) }}
  when: needed | length > 0

- name: Install the check of HAProxy
  when: rota_kolla_addresses and inventory_hostname in groups['loadbalancer']
  block:
    - name: Write the address of this host's monitor port
      ansible.builtin.copy:
        content: "{{ rota_kolla_host.address }} {{ haproxy_monitor_port }}\n"
        dest: /etc/rota/kolla-haproxy-monitor
        mode: "0644"

    - name: Copy the script
      ansible.builtin.copy:
        src: check-haproxy
        dest: /usr/local/sbin/rota-kolla-check-haproxy
        mode: "0755"

- name: Write the notifier's credentials
  when: rota_kolla_masakari and inventory_hostname in rota_kolla_members
  block:
    - name: Create /etc/masakarimonitors
      ansible.builtin.file:
        path: /etc/masakarimonitors
        state: directory
        mode: "0755"

    - name: Write masakarimonitors.conf
      ansible.builtin.template:
        src: masakarimonitors.conf.j2
        dest: /etc/masakarimonitors/masakarimonitors.conf
        mode: "0600"
      diff: false
      register: rota_kolla_credentials

- name: Install the package on the compute hosts
  ansible.builtin.include_role:
    name: rota
    tasks_from: install.yml
  vars:
    rota_package: "{{ rota_kolla_remote_package }}"
  when: inventory_hostname in rota_kolla_computes and rota_kolla_remote_package | length > 0
