- name: Install the package
  ansible.builtin.import_tasks: install.yml
  when: rota_package | length > 0

- name: Write the local settings
  ansible.builtin.import_tasks: settings.yml

- name: Form the cluster
  ansible.builtin.import_tasks: form.yml

- name: Configure the cluster
  ansible.builtin.import_tasks: configure.yml
  run_once: true
  delegate_to: "{{ rota_member }}"
  # In check mode, a new cluster has not been created.
  when: rota_members | length > 0 or not ansible_check_mode
