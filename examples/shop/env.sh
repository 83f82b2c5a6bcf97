# shellcheck shell=sh
# The environment of cdcd and the services. Load it in this directory with: . ./env.sh

# The defaults are the servers of compose.yaml. To use others, export these first.
export MYSQL_HOST="${MYSQL_HOST:-127.0.0.1}" MYSQL_PORT="${MYSQL_PORT:-3306}"
export MYSQL_ADMIN="${MYSQL_ADMIN:-root:example}" # USER:PASSWORD, only for setup
export KAFKA_BROKERS="${KAFKA_BROKERS:-127.0.0.1:9092}"
export PAYMENT_ADDR="${PAYMENT_ADDR:-127.0.0.1:8080}"

# schema.sql creates the users cdcd, payment and inventory.
export MYSQL_PASSWORD=example
export ADMIN_DSN="$MYSQL_ADMIN@tcp($MYSQL_HOST:$MYSQL_PORT)/?multiStatements=true"
export PAYMENT_DSN="payment:example@tcp($MYSQL_HOST:$MYSQL_PORT)/shop"
export INVENTORY_DSN="inventory:example@tcp($MYSQL_HOST:$MYSQL_PORT)/inventory"
export STORE_URL="file://$PWD/data/values"
