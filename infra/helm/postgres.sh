# Runs the membership database of a region. It needs only bash and the programs of PostgreSQL.
set -euo pipefail

# The data gets its name last, so that an interrupted initdb is repeated.
if [[ ! -d $PGDATA ]]; then
  rm -rf "$PGDATA.new"
  initdb --pgdata "$PGDATA.new" --username postgres --auth reject --encoding UTF8 --locale C --data-checksums
  mv "$PGDATA.new" "$PGDATA"
fi

# Kubernetes may have opened the folder for the group. A process id from an earlier container says nothing about this one.
chmod 0700 "$PGDATA"
rm -f "$PGDATA/postmaster.pid"
echo 'hostssl geo geo,geo_clients all scram-sha-256' > "$PGDATA/pg_hba.conf"

# Runs statements before the server starts. An empty line ends each of them.
sql() { postgres --single -j -c exit_on_error=on -c log_error_verbosity=terse "$1" > /dev/null; }

sql postgres <<END
DO 'BEGIN
  IF to_regrole(''geo'') IS NULL THEN CREATE ROLE geo LOGIN; CREATE ROLE geo_clients LOGIN; END IF;
  ALTER ROLE geo_clients CONNECTION LIMIT $((CONNECTIONS / 2));
  EXECUTE format(''ALTER ROLE geo PASSWORD %L'', pg_read_file(''$PASSWORDS/password''));
  EXECUTE format(''ALTER ROLE geo_clients PASSWORD %L'', pg_read_file(''$PASSWORDS/client-password''));
END';
END

# 'geo-silo init' creates the tables later. Clients may read those with the gateways, but not geo_control, which has the cluster's secret.
if ! sql geo < /dev/null 2> /dev/null; then
  sql postgres <<< 'CREATE DATABASE geo OWNER geo;'
fi
sql geo <<'END'
CREATE OR REPLACE FUNCTION let_clients_read() RETURNS event_trigger LANGUAGE plpgsql AS 'DECLARE made text; BEGIN
  FOR made IN SELECT object_identity FROM pg_event_trigger_ddl_commands()
      WHERE object_identity IN (''public.geo_membership_register'', ''public.orleansquery'', ''public.geo_silos'') LOOP
    EXECUTE format(''GRANT SELECT ON %s TO geo_clients'', made);
  END LOOP;
END';

DROP EVENT TRIGGER IF EXISTS let_clients_read;

CREATE EVENT TRIGGER let_clients_read ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION let_clients_read();
END

loaded=$(cksum < "$TLS/tls.crt")
postgres -c "listen_addresses=$ADDRESS" -c unix_socket_directories= -c shared_buffers=32MB -c max_wal_size=256MB \
  -c "max_connections=$CONNECTIONS" -c ssl=on -c "ssl_cert_file=$TLS/tls.crt" -c "ssl_key_file=$TLS/tls.key" &
server=$!

# After SIGTERM, PostgreSQL would wait until the silos close their connections. It reads a renewed certificate only after SIGHUP.
trap 'kill -INT "$server"' TERM INT
while kill -0 "$server" 2> /dev/null; do
  sleep 1
  current=$(cksum < "$TLS/tls.crt")
  if [[ $current != "$loaded" ]]; then
    loaded=$current
    kill -HUP "$server"
  fi
done
wait "$server"
