galaxy_info:
  author: The Rota project
  description: Installs Rota, forms a cluster and configures it
  license: Apache-2.0
  min_ansible_version: "2.14"
