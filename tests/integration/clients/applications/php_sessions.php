<?php
// phpredis as PHP's session handler, with locking: requests of the same visitor at the same time do not overwrite each other.
// Before phpredis 6 its sessions have no client certificate, so they log in.
// usage: php -d openssl.cafile=CA php_sessions.php HOST:PORT CA CERT KEY USER:PASSWORD
require 'common.php';

ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tls://$address?" . http_build_query(['auth' => explode(':', $argv[5]), 'prefix' => 'session:']));
ini_set('session.use_cookies', '0');
ini_set('session.cache_limiter', '');
ini_set('redis.session.locking_enabled', '1');
ini_set('redis.session.lock_wait_time', '5000'); // microseconds
ini_set('redis.session.lock_retries', '6000');
ini_set('redis.session.lock_expire', '60');

function visit(string $visitor, ?string $page = null): array
{
    session_id($visitor);
    session_start();
    if ($page !== null) {
        $_SESSION['pages'][] = $page;
    }
    $pages = $_SESSION['pages'] ?? [];
    session_write_close();
    return $pages;
}

side_by_side(function ($worker, $round) {
    visit('everybody', "$worker:$round");
    visit("alone$worker", "$round");
});
$redis = connect();
echo json_encode([
    'together' => count(array_unique(visit('everybody'))),
    'alone' => array_map(fn ($worker) => count(visit("alone$worker")), range(0, 3)),
    'sessions' => count($redis->keys('session:*')),
]), "\n";
