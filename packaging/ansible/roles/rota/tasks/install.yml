- name: Copy the package
  ansible.builtin.copy:
    src: "{{ rota_package }}"
    dest: "/var/cache/{{ rota_package | basename }}"
    mode: "0644"
  register: rota_copy

# One host at a time: an upgrade reloads the daemon. In check mode, a new package has not been copied.
- name: Install the Debian package
  ansible.builtin.apt:
    deb: "/var/cache/{{ rota_package | basename }}"
  when: rota_package.endswith(".deb") and not (ansible_check_mode and rota_copy is changed)
  throttle: 1

- name: Install the RPM
  ansible.builtin.dnf:
    name: "/var/cache/{{ rota_package | basename }}"
    disable_gpg_check: true
  when: not rota_package.endswith(".deb") and not (ansible_check_mode and rota_copy is changed)
  throttle: 1
