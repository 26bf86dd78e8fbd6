#!/usr/bin/env bats
# The recipes of bk-recipes(7) for databases, with real servers of their own.
# limit: 240 s

load ../lib/shell/common
load ../lib/shell/examples
load ../lib/shell/recipes

# there_and_back: the dump is stored, and read into another database.
there_and_back() {
	recipe 1 >script
	run -0 bash -e script
	recipe 2 >script
	run -0 bash -e script
}

@test "PostgreSQL" {
	local programs
	programs=$(echo /usr/lib/postgresql/*/bin)
	mkdir pg
	chown postgres pg
	open_way
	runuser -u postgres -- "$programs/initdb" -D "$dir/pg/data" -A trust >/dev/null
	start postgres runuser -u postgres -- "$programs/postgres" \
	    -D "$dir/pg/data" -k "$dir/pg" -c listen_addresses=
	export PGHOST=$dir/pg PGUSER=postgres
	wait_until 60 createdb shop
	psql -q shop -c "create table orders as select 42 as id"
	there_and_back
	[ "$(psql -At shop2 -c 'select id from orders')" = 42 ]
}

@test "MySQL and MariaDB" {
	mkdir my
	mariadb-install-db --no-defaults --datadir="$dir/my" --user=root \
	    --auth-root-authentication-method=normal >/dev/null
	start mariadb mariadbd --no-defaults --datadir="$dir/my" --user=root \
	    --socket="$dir/my/socket" --skip-networking
	printf '[client]\nsocket = %s\n' "$dir/my/socket" >"$HOME/.my.cnf"
	wait_until 60 mysql -e 'create database shop'
	mysql shop -e 'create table orders as select 42 as id'
	there_and_back
	[ "$(mysql -N shop2 -e 'select id from orders')" = 42 ]
}
