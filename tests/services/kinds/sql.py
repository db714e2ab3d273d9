"""What MariaDB's two forms share: one table, a number a row."""

import pymysql

TABLE = "CREATE DATABASE app; CREATE TABLE app.w (id BIGINT PRIMARY KEY) ENGINE=InnoDB;"
USER = "CREATE USER app@'%' IDENTIFIED BY 'app'; GRANT ALL ON app.* TO app@'%'; GRANT REPLICATION CLIENT ON *.* TO app@'%';"
LAB_FILE = "/etc/mysql/mariadb.conf.d/99-lab.cnf"
SMALL_BUFFERS = "[mysqld]\ninnodb_buffer_pool_size = 64M\ninnodb_log_file_size = 16M\n"


class Connection:
    def __init__(self, address, port=3306):
        self._cursor = pymysql.connect(
            host=address, port=port, user="app", password="app", database="app", autocommit=True,
            connect_timeout=2, read_timeout=3, write_timeout=3,
        ).cursor()

    def write(self, number):
        self._cursor.execute("INSERT INTO w VALUES (%s)", (number,))

    def ask(self, question):
        self._cursor.execute(question)
        return self._cursor.fetchall()

    def status(self, name):
        return self.ask(f"SHOW GLOBAL STATUS LIKE '{name}'")[0][1]

    def there(self):
        return {number for number, in self.ask("SELECT id FROM w")}
