<?php
// What the PHP programs here share: where Redis is, and workers of which one waits in the middle.
// usage: php PROGRAM HOST:PORT CA CERT KEY
[, $address, $ca, $cert, $key] = $argv;
[$host, $port] = explode(':', $address);
$tls = ['cafile' => $ca, 'local_cert' => $cert, 'local_pk' => $key];

set_error_handler(function ($level, $message, $file, $line) {
    throw new ErrorException($message, 0, $level, $file, $line); // a warning is a failure, too
});

function connect(): Redis
{
    global $host, $port, $tls;
    $redis = new Redis();
    $redis->connect("tls://$host", (int) $port, 5, null, 0, 30, ['stream' => $tls]);
    return $redis;
}

/** Runs $work(worker, round), each worker in a process of its own, as a web server does. */
function side_by_side(callable $work, int $workers = 4, int $rounds = 20): void
{
    for ($worker = 0; $worker < $workers; $worker++) {
        if (pcntl_fork()) {
            continue;
        }
        for ($round = 0; $round < $rounds; $round++) {
            if ($worker == 0 && $round == intdiv($rounds, 2)) {
                fwrite(STDOUT, "middle\n");
                fgets(STDIN);
            }
            $work($worker, $round);
        }
        exit(0);
    }
    for ($ended = 0; $ended < $workers; $ended++) {
        pcntl_wait($status);
        if ($status != 0) {
            exit(1); // the others may wait for its lock
        }
    }
}
