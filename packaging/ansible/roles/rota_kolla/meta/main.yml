galaxy_info:
  author: The Rota project
  description: Adds Rota to a running kolla-ansible cloud, or removes it
  license: Apache-2.0
  min_ansible_version: "2.14"
