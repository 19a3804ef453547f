<?php
// Laravel's cache with phpredis: several processes write pages together, count sales, and change the stock under a lock.
require 'common.php';
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';

use Illuminate\Cache\RedisStore;
use Illuminate\Cache\Repository;
use Illuminate\Redis\RedisManager;

function cache(): Repository
{
    global $host, $port, $tls;
    $server = ['scheme' => 'tls', 'host' => $host, 'port' => (int) $port, 'context' => ['stream' => $tls]];
    return new Repository(new RedisStore(new RedisManager(null, 'phpredis', ['default' => $server]), 'shop'));
}

cache()->putMany(['stock' => 1000, 'sold' => 0], 600);
side_by_side(function ($worker, $round) {
    static $cache;
    $cache ??= cache();
    $pages = ["page:$worker" => "round $round", "page:$worker:of" => [$worker, $round]];
    $cache->putMany($pages, 600);
    $cache->increment($cache->many(array_keys($pages)) == $pages ? 'sold' : 'wrong');
    $cache->tags(['people', "worker $worker"])->put("visit:$round", $round, 600);
    $cache->lock('till', 60)->betweenBlockedAttemptsSleepFor(2)->block(30, fn () => $cache->put('stock', $cache->get('stock') - 1, 600));
});
$cache = cache();
$visits = $cache->tags(['people', 'worker 0']);
$before = $visits->get('visit:3');
$cache->tags('people')->flush();
echo json_encode([
    'sold' => (int) $cache->get('sold'),
    'stock' => (int) $cache->get('stock'),
    'added' => [$cache->add('stock', 0, 600), $cache->add('price', 499, 600)],
    'visit' => [(int) $before, $visits->get('visit:3')],
]), "\n";
