// The console's own connection, and its state: the database, the user, the transaction and the subscription.

import {nameText} from '../lib/bytes.js';
import {Connection} from '../net/connection.js';
import {ReplyError} from '../net/resp.js';
import {CONSOLE_LIMITS, replyLines} from './replies.js';

const LISTENS = /^([ps]?subscribe|monitor)$/, PROSE = /^(info|lolwut|metrics|events|client (list|info)|cluster (info|nodes|status|show)|(memory|latency) doctor)\b/;
// Later commands depend on these commands, so they are not sent if one of these fails.
const PREPARES = /^(select|auth|hello|watch|multi)$/, ENDS = /^(exec|discard)$/;
const ABORTED = 'The transaction is aborted: nothing is sent up to its EXEC or DISCARD.';
const LOGGED_OUT = 'The login has ended with its connection. Send AUTH again, or RESET to go on as the user of this page.';
const logsIn = (name, words) => name === 'auth' || name === 'hello' && words.some(word => word.toLowerCase() === 'auth');

export class ConsoleSession {
  // `print(kind, text)` writes to the console. `kind` is 'reply', 'error' or 'note'.
  constructor(print, onChange) {
    this.print = print;
    this.onChange = onChange;
    this.connection = null;
    this.user = '';
    this.db = 0;
    // After MULTI, this is {db, isAborted}. `db` is the database that will be selected after EXEC.
    this.transaction = null;
    this.watch = 'none';  // 'none', 'active', or 'lost' if the connection has closed since WATCH.
    this.login = 'none';  // Likewise for AUTH.
    this.failure = null;  // The first error in the reply to the last command.
    this.state = 'idle';  // 'idle', 'waiting' for a reply, or 'listening'.
    this.hasHeard = false;
  }

  async connect() {
    if (this.connection?.isOpen) return;
    const connection = await Connection.open({limits: CONSOLE_LIMITS, onPush: reply => this.takePush(reply), onClose: () => this.takeEnd(connection)});
    const selected = this.db ? await connection.send(['SELECT', this.db]) : null;
    if (selected instanceof ReplyError) {
      const {db} = this;
      this.db = 0;
      connection.close();
      throw new Error('Database ' + db + ' cannot be selected again (' + selected.message + '). Nothing was sent; the console is now in database 0.');
    }
    this.connection = connection;
    await this.askForUser();
  }

  async askForUser() {
    const user = await this.connection.send(['ACL', 'WHOAMI']);
    this.user = typeof user === 'string' ? nameText(user, 40) : '';
    this.onChange();
  }

  // Returns the reason why the console cannot run the command, or null if it can.
  refusalOf(name, words) {
    if (this.login === 'lost' && name !== 'reset' && !logsIn(name, words)) return LOGGED_OUT;
    if (name === 'client' && words[1]?.toLowerCase() === 'reply') return 'The console needs a reply to each command.';
    if (/^[ps]?unsubscribe$/.test(name)) return 'The console has no subscription now. Stop ends one.';
    return LISTENS.test(name) && this.transaction ? 'The console cannot listen within a transaction.' : null;
  }

  // Called with the name of each command that is not executed. This aborts the command's transaction, so that
  // no part of the transaction runs.
  async skip(name) {
    if (name === 'watch' && !this.transaction) this.watch = 'lost';
    if (name === 'multi') this.transaction ??= {db: this.db};
    if (!this.transaction) return;
    if (!this.transaction.isAborted) this.print('note', ABORTED);
    this.transaction.isAborted = true;
    if (ENDS.test(name)) {
      Object.assign(this, {transaction: null, watch: 'none'});
      for (const command of ['DISCARD', 'UNWATCH']) if (this.connection?.isOpen) await this.connection.send([command]).catch(() => {});
      this.print('note', 'The transaction has ended. Nothing was executed.');
    }
    this.onChange();
  }

  // Runs a command, and resolves to true if further commands may follow.
  async run(words) {
    const name = words[0].toLowerCase(), refusal = this.refusalOf(name, words);
    let isDone = false;
    try {
      if (name === 'multi' && this.watch === 'lost') throw new Error('The WATCH has ended. Nothing was sent; begin again.');
      if (this.transaction?.isAborted) {
        if (name === 'discard') return true;
        throw new Error(ABORTED);
      }
      if (refusal) throw new Error(refusal + ' Nothing was sent.');
      this.setState('waiting');
      await this.connect();
      if (this.state !== 'waiting') return false;
      if (LISTENS.test(name)) {
        isDone = true;
        this.hasHeard = false;
        this.connection.post(words);
        this.setState('listening');
        return false;
      }
      const {transaction} = this;
      // Once EXEC is sent, it may be executed even if the connection is lost.
      if ((transaction && ENDS.test(name)) || name === 'reset') {
        Object.assign(this, {transaction: null, watch: 'none'});
      }
      // The login counts as begun until it is refused, because the connection may end before the reply.
      const {login} = this;
      if (logsIn(name, words)) this.login = 'active';
      const reply = await this.connection.send(words);
      if (reply instanceof ReplyError) this.login = login;
      this.failure = [reply].flat().find(one => one instanceof ReplyError) ?? null;
      isDone = !(reply instanceof ReplyError && name === 'multi');
      this.show(reply, PROSE.test(words.slice(0, 2).join(' ').toLowerCase()));
      await this.follow(name, words, reply, transaction);
      return !(reply instanceof ReplyError && PREPARES.test(name));
    } catch (error) {
      this.print('error', error.message);
      return false;
    } finally {
      if (!isDone) await this.skip(name);
      if (this.state === 'waiting') this.setState('idle');
    }
  }

  // Updates the session's state after a reply. `transaction` is the transaction that was open before the
  // command.
  async follow(name, words, reply, transaction) {
    if (name === 'unwatch' && !transaction) this.watch = 'none';
    if (reply instanceof ReplyError) return;
    if (name === 'watch' && this.watch === 'none') this.watch = 'active';
    if (name === 'multi') this.transaction = {db: this.db};
    if (name === 'select') (transaction ?? this).db = Number(words[1]);
    if (name === 'exec' && reply !== null && transaction) this.db = transaction.db;
    if (name === 'reset') Object.assign(this, {db: 0, login: 'none'});
    if (['auth', 'hello', 'reset'].includes(name) && !this.transaction) await this.askForUser();
  }

  show(reply, isProse) { this.print(reply instanceof ReplyError ? 'error' : 'reply', replyLines(reply, isProse).join('\n')); }

  takePush(reply) {
    this.show(reply, false);
    if (this.state === 'listening' && !this.hasHeard && reply instanceof ReplyError) this.setState('idle');
    this.hasHeard = true;
  }

  // A command cannot be cancelled, so this closes the connection. The server then pops no item for a blocked
  // command.
  stop() {
    if (this.connection?.isOpen) this.connection.close();
    else this.setState('idle');
  }

  takeEnd(connection) {
    if (connection !== this.connection) return;
    const lost = (this.transaction ? ABORTED + ' ' : '') + (this.watch === 'active' ? 'No key is watched any more. ' : '');
    if (this.watch === 'active') this.watch = 'lost';
    if (this.login === 'active') this.login = 'lost';
    this.print('note', 'The connection is closed. ' + lost +
      (this.login === 'lost' ? LOGGED_OUT : 'The next command opens a new one, in database ' + this.db + ', as the user of this page.'));
    if (this.transaction) this.transaction.isAborted = true;
    this.user = '';
    this.setState('idle');
  }

  setState(state) {
    this.state = state;
    this.onChange();
  }
}
