"""Uses psycopg 3. The arguments are a port and an empty database."""
import datetime
import decimal
import sys
import unittest
import uuid

import psycopg
from psycopg.types import TypeInfo

check = unittest.TestCase()
row = (0, decimal.Decimal("80.50"), ["é", None], datetime.timedelta(days=2, minutes=1), uuid.uuid4(), b"\x00\xff")

with psycopg.connect(host="127.0.0.1", port=sys.argv[1], dbname=sys.argv[2], user="postgres", autocommit=True) as connection:
    connection.execute("CREATE TABLE stays (id int PRIMARY KEY, price numeric, guests text[], length interval, code uuid, photo bytea)")
    connection.execute("INSERT INTO stays VALUES (%b, %b, %b, %b, %b, %b)", row)
    for binary in [False, True]:
        check.assertEqual([row], connection.execute("SELECT * FROM stays", binary=binary).fetchall())

    with connection.pipeline():
        for key in range(1, 20):
            connection.execute("INSERT INTO stays (id) VALUES (%s)", [key])

    with connection.cursor().copy("COPY stays (id) FROM STDIN") as copy:
        for key in range(20, 300):
            copy.write_row([key])

    with connection.transaction():
        with check.assertRaises(psycopg.errors.UniqueViolation), connection.transaction():
            connection.execute("INSERT INTO stays (id) VALUES (300), (7)")
        with connection.cursor("keys") as cursor:
            check.assertEqual(list(range(300)), [key for key, in cursor.execute("SELECT id FROM stays ORDER BY id")])

    check.assertEqual(2951, TypeInfo.fetch(connection, "uuid").array_oid)
