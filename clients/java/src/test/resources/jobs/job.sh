# The mock plays each server.
curl() {
  command curl "$@" --connect-to "::127.0.0.1:$MOCK"
}

. ./freno-wait
freno_wait "$APP" "$STORE"
