#!/bin/sh
# The entry point of Apache's image, which start scripts call by name.
exec "$@"
