// Repeats a task while its view is shown, the tab is visible, and the page is not paused.

import {page} from '../cluster/state.js';

// A slow task is repeated less often, but the pause that this adds never exceeds this maximum.
const REST_MS_MAX = 15000;

export class Poller {
  // `task(isCurrent)` may return the minimum time in milliseconds until its next run. It must handle its own
  // errors.
  constructor(task, everyMs) {
    this.task = task;
    this.everyMs = everyMs;
    this.round = 0;
    this.timer = 0;
  }

  // Runs the task now. For a run that is already in progress, isCurrent() becomes false.
  async start() {
    this.stop();
    const round = this.round, isCurrent = () => round === this.round, begin = performance.now();
    const least = await this.task(isCurrent);
    if (isCurrent()) this.runLater(Math.max(this.everyMs, least || 0, Math.min(REST_MS_MAX, 5 * (performance.now() - begin))));
  }

  stop() {
    ++this.round;
    clearTimeout(this.timer);
  }

  runLater(ms) {
    this.timer = setTimeout(() => document.hidden || page.paused ? this.runLater(500) : this.start(), ms);
  }
}
