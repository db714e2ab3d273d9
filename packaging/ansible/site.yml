- name: Set up a Rota cluster
  hosts: rota
  become: true
  roles: [rota]
