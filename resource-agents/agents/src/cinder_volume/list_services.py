"""Prints the volume services like `cinder-manage service list`, without the cost of loading Cinder."""

import os
import re
import sys
from datetime import datetime
from urllib.parse import unquote

import pymysql  # type: ignore

# SQLAlchemy allows '/' and '#' in a password, so this is not a standard URL.
URL = r"mysql\+pymysql://([^:/]+):([^@]*)@([^:/]+)(?::(\d+))?/(\w+)(?:\?charset=\w+)?"

url = re.fullmatch(URL, os.environ["CONNECTION"])
if not url:
    sys.exit("the database URL has options that only Cinder can interpret")
user, password, server, port, database = url.groups("3306")
cursor = pymysql.connect(
    user=unquote(user), password=unquote(password), host=server, port=int(port), database=database
).cursor()
cursor.execute("SELECT host, updated_at FROM services WHERE `binary` = 'cinder-volume' AND NOT deleted")
for host, updated in cursor:
    is_up = updated and (datetime.utcnow() - updated).total_seconds() <= int(os.environ["DOWN_TIME"])
    print("cinder-volume", host, "-", "-", ":-)" if is_up else "XXX", updated)
