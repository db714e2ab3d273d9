- name: Create rotad.toml.d
  ansible.builtin.file:
    path: /etc/rota/rotad.toml.d
    state: directory
    mode: "0755"

# The agents' environment may contain passwords.
- name: Write rotad.toml.d/50-ansible.toml
  ansible.builtin.template:
    src: settings.toml.j2
    dest: /etc/rota/rotad.toml.d/50-ansible.toml
    mode: "{{ '0600' if 'agent_env' in rota_local_settings else '0644' }}"
  diff: false
  register: rota_drop_in

# A daemon that is not running reads the file when it starts. If the file is invalid, the reload fails.
- name: Reload rotad
  ansible.builtin.shell: if systemctl --quiet is-active rotad; then systemctl reload rotad; fi
  when: rota_drop_in is changed
  changed_when: true
  throttle: 1
