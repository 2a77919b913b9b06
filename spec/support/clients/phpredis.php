<?php
// phpredis with its defaults: see ../clients.lua for what each scenario prints.
[, $scenario, $row, $port] = $argv;
$redis = new Redis();
$redis->connect('localhost', (int) $port);
$write = fn(...$words) => $redis->rawCommand(...[...$words, '--request', bin2hex(random_bytes(16))]);
$status = fn(string $answer) => json_decode($answer)->status;

function again(Redis $redis, int $port, string ...$words): string
{
    array_push($words, '--request', bin2hex(random_bytes(16)));
    for ($broken = false;; $broken = true) {
        try {
            if ($broken) {
                $redis->connect('localhost', $port);
            }
            return $redis->rawCommand(...$words);
        } catch (RedisException $e) {
            usleep(50000);
        }
    }
}

if ($scenario === 'talk') {
    echo 'connect ', $redis->ping() ? 'PONG' : '', "\n";
    echo 'hold ', $status($write('HOLD', '1', 'pecl', "{$row}1")), "\n";
    try {
        $write('HOLD', '1', 'other', "{$row}1");
    } catch (RedisException $e) {
        echo 'conflict ', strtok($e->getMessage(), ' '), "\n";
    }
    $seat = 2;
    foreach (['pipeline' => Redis::PIPELINE, 'transaction' => Redis::MULTI] as $name => $mode) {
        $redis->multi($mode);
        $write('HOLD', '1', 'pecl', $row . $seat++);
        $write('HOLD', '1', 'pecl', $row . $seat++);
        echo $name, ' ', implode(' ', array_map($status, $redis->exec())), "\n";
    }
} elseif ($scenario === 'subscribe') {
    // phpredis does not report when the subscription is active, so subscribe after an index to miss nothing.
    $index = json_decode($redis->rawCommand('SEATS', '1', '--linearizable'))->index;
    echo "subscribed\n";
    try {
        $redis->subscribe(["event:1:$index"], function ($redis, $channel, $message) {
            echo json_decode($message)->changes[0]->seat, "\n";
            $redis->close();
        });
    } catch (RedisException $e) {
        exit; // Version 5 ends a subscription with this exception.
    }
} else {
    for ($i = 0; $i < 8; $i++) {
        echo $status(again($redis, (int) $port, 'BEST', '1', $row, '1')), "\n";
        usleep(250000);
    }
}
