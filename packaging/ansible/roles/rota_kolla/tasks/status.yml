# Rota does not run in check mode before the first installation, or after a removal.
- name: Run rota status
  ansible.builtin.command: rota status --output-format json
  register: rota_kolla_status
  delegate_to: "{{ rota_kolla_members[0] }}"
  run_once: true
  changed_when: false
  failed_when: rota_kolla_status.rc != 0 and rota_kolla_present and not ansible_check_mode
  check_mode: false
