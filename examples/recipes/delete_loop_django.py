"""Deletes old orders with Django. Import your own model instead of Order.

In a migration, turn off its transaction with `atomic = False`.
"""

from django.db import connection
from freno import Permission
from store.models import Order

permission = Permission("archiver", "main1")
old_orders = Order.objects.filter(created__lt="2021-01-01")
while ids := list(old_orders.values_list("pk", flat=True)[:500]):
    with permission.turn():
        if not connection.is_usable():
            connection.close()  # The next query reconnects.
        old_orders.filter(pk__in=ids).delete()
