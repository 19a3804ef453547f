<?php
// Redlock as malkusch/lock has it, with phpredis: several processes change the same balance, each under the lock.
require 'common.php';
require 'Malkusch/Lock/autoload.php';

use malkusch\lock\mutex\PHPRedisMutex;

side_by_side(function () {
    static $redis;
    $redis ??= connect();
    (new PHPRedisMutex([$redis], 'account', 30))->synchronized(function () use ($redis) {
        $redis->incr($redis->incr('inside') == 1 ? 'alone' : 'together');
        $redis->set('balance', (int) $redis->get('balance') + 5); // lost updates, if two are here
        $redis->decr('inside');
    });
});
$redis = connect();
echo json_encode([
    'alone' => (int) $redis->get('alone'),
    'balance' => (int) $redis->get('balance'),
    'locked' => $redis->exists('lock_account'),
]), "\n";
