- name: Add Rota to a kolla-ansible cloud
  hosts: loadbalancer:mariadb:hacluster:hacluster-remote
  become: true
  any_errors_fatal: true
  roles: [rota_kolla]
