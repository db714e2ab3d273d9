- name: Configure the fence devices
  ansible.builtin.import_tasks: apply.yml
  vars:
    owner: kolla-fencing
    desired: "{{ lookup('template', 'fence_devices.j2', convert_data=false) }}"

# Rota replaces nothing until it could recover from the loss of any member.
- name: Test the fence devices
  ansible.builtin.shell: rota wait && rota stonith check
  run_once: true
  delegate_to: "{{ rota_kolla_members[0] }}"
  changed_when: false
