- name: Find the host on which Rota holds the addresses
  ansible.builtin.set_fact:
    rota_kolla_held_vips: "{{ resources | selectattr('id', 'in', rota_kolla_vips | map(attribute='id') | list) | list }}"
  vars:
    resources: "{{ (rota_kolla_status.stdout | from_json).resources if rota_kolla_status.rc == 0 else [] }}"

# Keepalived removes the addresses when it starts, so another host takes them first. For a moment, both serve them.
- name: Start Keepalived on one other host
  vars:
    holders: "{{ rota_kolla_held_vips | map(attribute='nodes') | flatten }}"
    others: >-
      {{ groups['loadbalancer'] | map('extract', hostvars, 'rota_kolla_host') | map(attribute='name')
         | reject('in', holders) | list }}
  when: rota_kolla_held_vips | length > 0 and others[:1] == [rota_kolla_host.name]
  block:
    - name: Keep Rota from announcing the addresses again
      ansible.builtin.command:
        argv: [rota, resource, update, "{{ item.id }}", run_arping=false, nodad=true, --wait=60]
      loop: "{{ rota_kolla_held_vips }}"
      loop_control:
        label: "{{ item.id }}"
      changed_when: true

    - name: Start the first Keepalived
      ansible.builtin.systemd:
        name: kolla-keepalived-container
        state: started
        enabled: true

    - name: Wait until it has the addresses
      ansible.builtin.command:
        argv: [ip, -o, address, show, to, "{{ kolla_internal_vip_address }}"]
      register: rota_kolla_held
      until: ansible_check_mode or rota_kolla_held.stdout | length > 0
      retries: 90
      delay: 1
      changed_when: false

- name: Remove Rota's addresses
  ansible.builtin.command:
    argv: [rota, resource, delete, "{{ item.id }}"]
  loop: "{{ rota_kolla_held_vips | sort(attribute='id') }}"
  loop_control:
    label: "{{ item.id }}"
  run_once: true
  changed_when: true

- name: Start Keepalived
  ansible.builtin.systemd:
    name: kolla-keepalived-container
    state: started
    enabled: true
