<?php
// Symfony's Lock component with phpredis: several processes change the same stock, each under the lock; many may read it at once.
require 'common.php';
require 'Symfony/Component/Lock/autoload.php';

use Symfony\Component\Lock\Key;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\LockInterface;
use Symfony\Component\Lock\Store\RedisStore;

function locks(Redis $redis): LockFactory
{
    return new LockFactory(new RedisStore($redis));
}

/** A lock that stays when its object and the connection go. */
function night_watch(Key $key): LockInterface
{
    return locks(connect())->createLockFromKey($key, 600, false);
}

$key = new Key('night watch');
night_watch($key)->acquire();
side_by_side(function () {
    static $redis;
    $redis ??= connect();
    $lock = locks($redis)->createLock('till', 60);
    $lock->acquire(true);
    $stock = (int) $redis->get('stock');
    $redis->incr(locks($redis)->createLock('till')->acquire() ? 'intruders' : 'refused');
    $lock->refresh(60);
    $redis->set('stock', $stock + 1); // lost updates, if two are here
    $lock->release();
});
$redis = connect();
$readers = [locks($redis)->createLock('till'), locks($redis)->createLock('till')];
echo json_encode([
    'stock' => (int) $redis->get('stock'),
    'refused' => (int) $redis->get('refused'),
    'intruders' => (int) $redis->get('intruders'),
    'kept' => night_watch($key)->isAcquired(),
    'readers' => [$readers[0]->acquireRead(), $readers[1]->acquireRead(), locks($redis)->createLock('till')->acquire()],
]), "\n";
