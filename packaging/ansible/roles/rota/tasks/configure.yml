- name: Read the configuration
  ansible.builtin.shell: set -o pipefail; rota cluster cib --config | sha256sum
  args:
    executable: /bin/bash
  register: rota_before
  changed_when: false
  check_mode: false

- name: Set the cluster properties
  ansible.builtin.command:
    argv: "{{ ['rota', 'property', 'set'] + rota_properties.items() | map('join', '=') | list }}"
  when: rota_properties | length > 0
  changed_when: false

- name: Create or update the fence devices and resources
  ansible.builtin.include_tasks: resource.yml
  loop: "{{ ['stonith'] | product(rota_fence_devices) | list + ['resource'] | product(rota_resources) | list }}"
  loop_control:
    loop_var: rota_item
    label: "{{ rota_item.1.id }}"

# An update that changes nothing is not committed, so the commands above need no comparison of their own.
- name: Report whether the configuration has changed
  ansible.builtin.shell: set -o pipefail; rota wait >/dev/null && rota cluster cib --config | sha256sum
  args:
    executable: /bin/bash
  register: rota_after
  changed_when: rota_after.stdout != rota_before.stdout
