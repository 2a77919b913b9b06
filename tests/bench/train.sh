#!/usr/bin/env bash
# Trains the release build (contrib/package/profile.cmake). Two nodes take bookings over RESP and HTTP, and with the shop
# also guests' bookings and paid purchases, with and without mail. Their state is also saved, loaded and exported. It
# needs only the packages of the build, and keeps its files in the current folder.
#
#     train.sh USHER BENCH_PURCHASE core|shop PURCHASES
#
# Each load is a multiple of PURCHASES, and not a duration, so that the speed of the machine does not shape the profile.
set -euo pipefail
program=$(realpath "$1") client=$(realpath "$2") part=$3 purchases=$4
ATTEMPTS=3

POLICY='local rules = require "usher.rules"
local house_seats = rule { name = "house-seats", message = "SEAT is kept for the house",
    seat = function(_, ask, seat) return seat.row.name ~= "H" or ask.codes.HOUSE == true end }
return policy { rules = { rules.max_per_customer(8), house_seats },
    price = rules.price_zones { default = { 2800, student = 1400 } },
    charges = { { text = "Service", per = "ticket", price = 120 } } }'
PRICES='{"currency":"EUR","prices":{"default":"42.00"},"types":[{"name":"Student","prices":{"default":"21.00"}}],
    "fees":[{"text":"Service","amount":"2.00"}],"taxes":[{"text":"VAT","percent":19,"included":true}]}'

# The builder's settings, such as a cluster's address or a proxy, must not reach these programs.
isolated=(env -i "PATH=$PATH" "LD_LIBRARY_PATH=${LD_LIBRARY_PATH:-}" USHER_POLL=0)
usher() { "${isolated[@]}" "$program" "$@" --at "127.0.0.1:$port"; }

# wait_for WHAT COMMAND...: repeats the command until it succeeds, while all nodes run.
wait_for() {
    local deadline=$((SECONDS + 120))
    until "${@:2}"; do
        kill -0 "${nodes[-1]}" && kill -0 "${nodes[0]}" && [ "$SECONDS" -lt "$deadline" ] ||
            { echo "train.sh: gave up waiting until $1"; return 1; }
        sleep 0.3
    done
}

start_node() { # start_node ID USHER_IO_URING NODES
    local shop='url = "http://localhost", guests = { share = 0.25 }, capacity = { lag_ms = 60000 }'
    [ "$part" = shop ] || shop=''
    cat >"node-$1.lua" <<LUA
return { default = { nodes = { $3 }, data = "data-$1", election_timeout_ms = 20000,
    web = { listen = "127.0.0.1:$web", proxies = { "127.0.0.1" }, $shop },
    mail = { relay = "smtp://127.0.0.1:$relay", from = "tickets@venue.example", tls = "none" },
    plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } } } }
LUA
    "${isolated[@]}" "USHER_IO_URING=$2" "$program" node --id "$1" --file "node-$1.lua" --no-console >"node-$1.log" 2>&1 &
    nodes+=($!)
    # Until then, the ports may be another program's.
    wait_for "node $1 has its ports" grep -qs ' serves on ' "node-$1.log"
}

# The first node starts alone, so that it leads at once despite the long election timeout.
start_nodes() {
    port=$((24000 + RANDOM % 1600 * 5)) # This is above the specs' ports, and below the ephemeral ones.
    web=$((port + 2)) relay=$((port + 4))
    local leader=127.0.0.1:$port follower=127.0.0.1:$((port + 1))
    start_node 0 "${USHER_IO_URING:-1}" "'$leader'"
    wait_for "the cluster has all features" has_features
    start_node 1 0 "'$leader', '$follower'"
    usher add-node "$follower"
}

has_features() { usher key create training --access client -w json >key.json; }

# buy LOAD PORTS COUNT [RELAY_PORT]. The client's own counts stay out of the profile.
buy() {
    echo "$3 times $1"
    GCOV_PREFIX=$PWD "$client" -f "$buyers" "$1" "$2" "$key" 3600 "${@:3}"
    buyers=$((buyers + $3))
}

runs_payments() {
    local answer
    exec 3<>"/dev/tcp/127.0.0.1/$1" || return
    printf 'GET /x/test-pay/return/none HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
    answer=$(timeout 60 cat <&3)
    [[ $answer == *'There is no such payment.'* ]]
}

# This comes early, because the export of a large backup would wait for an idle core.
read_everything() {
    usher backup state.usher
    usher export state.db --from state.usher --contacts
    usher console -c 'for _ in usher.each "orders" do end'
}

train_core() {
    local rows
    printf -v rows '{"row":"R%d-","seats":100},' {1..200}
    usher add-chart hall "[${rows%,}]"
    usher deploy-policy "$POLICY"
    usher bench --keep --seconds 600 --clients 16 --requests $((purchases * 4))
    usher bench --keep --seconds 600 --clients 2 --batch 64 --requests $((purchases * 4))
    usher bench --keep --seconds 600 --clients 2 --pipeline 16 --requests $((purchases * 2)) --mode hold
    read_everything
    usher console -c 'for i = 1, 24 do assert(usher.add_event { "show-" .. i, "hall", currency = "EUR" }) end'
    buy program "$web" $((purchases * 6))
    buy program $((web + 1)) "$purchases"
}

train_shop() {
    usher console -c 'for i = 1, 24 do assert(usher.remove_event { "show-" .. i, cancel_orders = true }) end'
    usher set-price-list show "$PRICES"
    usher add-production show --title Show --chart hall --zone Europe/Berlin
    usher add-dates show --from 2099-03-01 --to 2099-03-24 --times 19:30
    usher set-production show --status published
    buy program "$web" "$purchases"
    buy booking "$web" $((purchases * 2))
    usher plugin install usher:test-pay --yes
    wait_for "the leader runs test-pay" runs_payments "$web"
    wait_for "the follower runs test-pay" runs_payments $((web + 1))
    buy purchase "$web" $((purchases / 2))
    buy purchase $((web + 1)) $((purchases / 4))
    usher plugin install usher:mail --yes
    buy purchase "$web" $((purchases / 4)) "$relay"
}

# A node writes its counts when it exits.
stop_nodes() {
    local status=$?
    kill "${nodes[@]}" 2>/dev/null || true
    wait
    [ "$status" = 0 ] || tail -n 30 node-*.log
    cd .. && rm -rf "$folder"
}

train() {
    nodes=() buyers=0 folder=$(mktemp -d train-XXXXXX)
    cd "$folder"
    trap stop_nodes EXIT
    start_nodes
    key=$(sed 's/.*"key":"\([^"]*\)".*/\1/' key.json)
    train_core
    [ "$part" = core ] || train_shop
}

# Another program may take a port, and a busy machine may stall a node for longer than a client waits.
for ((attempt = 1; attempt <= ATTEMPTS; attempt++)); do
    set +e
    (set -e; train)
    status=$?
    [ "$status" != 0 ] || exit 0
    echo "train.sh: attempt $attempt of $ATTEMPTS failed"
done
exit 1
