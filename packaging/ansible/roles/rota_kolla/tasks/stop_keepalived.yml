- name: Query Keepalived
  ansible.builtin.shell: >-
    systemctl --quiet is-active kolla-keepalived-container || systemctl --quiet is-enabled kolla-keepalived-container
  register: rota_kolla_keepalived
  changed_when: false
  failed_when: false
  check_mode: false

- name: Stop Keepalived
  when: rota_kolla_keepalived.rc == 0
  block:
    - name: Report the hosts on which Keepalived would be stopped
      ansible.builtin.debug:
        msg: Keepalived would be stopped
      when: ansible_check_mode
      changed_when: true

    - name: Wait until Rota runs the addresses
      ansible.builtin.command:
        argv: [rota, status, query, resource, "{{ item.id }}", is-state, started]
      loop: "{{ rota_kolla_vips }}"
      register: rota_kolla_started
      until: rota_kolla_started.rc | default(0) == 0
      retries: 30
      delay: 1
      changed_when: false

    - name: Find the host on which Rota runs them
      ansible.builtin.command:
        argv: [rota, status, query, resource, kolla-internal-vip, is-state, started, on-node, "{{ rota_kolla_host.name }}"]
      register: rota_kolla_held
      changed_when: false
      failed_when: rota_kolla_held.rc | default(0) not in [0, 2]

    # The holder is last, or another Keepalived would take over. It is killed, because a stop removes the addresses.
    - name: Stop Keepalived on the other hosts
      ansible.builtin.command: systemctl disable --now kolla-keepalived-container
      when: rota_kolla_held.rc | default(0) != 0
      changed_when: true

    - name: Kill Keepalived on the holder
      ansible.builtin.shell: >-
        {{ kolla_container_engine | quote }} kill keepalived; systemctl disable --now kolla-keepalived-container
      when: rota_kolla_held.rc | default(2) == 0
      changed_when: true
