# Like the official MySQL and MariaDB images, this initialises an empty data directory through a
# temporary server that has the container's arguments and no network.
set -e
data=/var/lib/mysql
for argument; do
  case $argument in --datadir=*) data=${argument#*=} ;; esac
done
share=$(dirname "$(find /opt/server -type d -name english)")
set -- mysqld "$@" --user=mysql --datadir="$data" --lc-messages-dir="$share" --secure-file-priv=
if [ "$(id -u)" = 0 ]; then chown -R mysql "$data"; fi
if [ -d "$data/mysql" ]; then exec "$@"; fi

test -n "$MYSQL_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD"
if mysqld --version | grep -q MariaDB; then
  echo 'CREATE DATABASE mysql; USE mysql; SET @auth_root_socket=NULL;' | sed 's/; /;\n/g' |
    cat - "$share"/*_system_tables.sql "$share"/*_performance_tables.sql "$share"/*_system_tables_data.sql |
    "$@" --bootstrap --skip-log-bin
  extra="DELETE FROM mysql.global_priv WHERE Host <> 'localhost'; FLUSH PRIVILEGES; CREATE USER healthcheck@localhost;"
else
  "$@" --initialize-insecure
fi
"$@" --skip-networking &
until mysql -uroot -e 'DO 1' 2>/dev/null; do
  kill -0 $!
  sleep 0.2
done
{
  echo "SET sql_log_bin=0; $extra ALTER USER root@localhost IDENTIFIED BY '$MYSQL_ROOT_PASSWORD';"
  echo "CREATE USER root IDENTIFIED BY '$MYSQL_ROOT_PASSWORD'; GRANT ALL ON *.* TO root WITH GRANT OPTION; SET sql_log_bin=1;"
  find /docker-entrypoint-initdb.d -name '*.sql' -exec cat {} +
  echo 'SHUTDOWN;'
} | mysql -uroot
wait
exec "$@"
