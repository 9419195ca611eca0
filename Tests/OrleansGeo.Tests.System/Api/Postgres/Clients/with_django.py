"""Migrates and uses the applications that come with Django. The arguments are a port and an empty database."""
import datetime
import io
import json
import sys
import unittest

import django
from django.conf import settings
from django.core.management import call_command
from django.db import IntegrityError, transaction
from django.db.models import Count
from django.db.models.functions import TruncDate

settings.configure(
    SECRET_KEY="unused",
    USE_TZ=True,
    TIME_ZONE="Asia/Tokyo",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": sys.argv[1], "NAME": sys.argv[2], "USER": "postgres",
        },
    },
)
django.setup()

# Models can be imported only after the setup.
from django.contrib.auth.models import Group, User

check = unittest.TestCase()


def manage(*arguments):
    output = io.StringIO()
    call_command(*arguments, stdout=output)
    return output.getvalue()


manage("migrate")
check.assertNotIn("[ ]", manage("showmigrations"))

evening = datetime.datetime(2024, 5, 31, 20, tzinfo=datetime.timezone.utc)
guests = Group.objects.create(name="guests")
guests.user_set.set(User.objects.bulk_create(User(username=name, date_joined=evening) for name in ["Ida", "Ivo", "Max"]))
days = guests.user_set.filter(username__istartswith="i").values_list(TruncDate("date_joined")).annotate(Count("id"))
check.assertEqual([(datetime.date(2024, 6, 1), 2)], list(days))

# Django defers its foreign keys to the commit.
with transaction.atomic():
    User.groups.through.objects.create(user_id=50, group=guests)
    User.objects.create(id=50, username="late")
with check.assertRaises(IntegrityError), transaction.atomic():
    User.groups.through.objects.create(user_id=51, group=guests)

check.assertEqual(["Ida", "Ivo", "Max", "late"], [row["fields"]["username"] for row in json.loads(manage("dumpdata", "auth.user"))])
check.assertIn("group = models.ForeignKey('AuthGroup'", manage("inspectdb", "auth_user_groups"))
manage("flush", "--no-input")
check.assertEqual(1, User.objects.create(username="first").id)
manage("migrate", "auth", "zero")
