import os
import socket
import sys

from freno import NotPermitted, Permission

connect = socket.create_connection
# The mock plays each server.
socket.create_connection = lambda _, *options: connect(("127.0.0.1", int(os.environ["MOCK"])), *options)

try:
    Permission(os.environ["APP"], os.environ["STORE"]).wait()
except (NotPermitted, ValueError) as error:
    sys.exit(str(error))
