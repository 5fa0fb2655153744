// Commands that several messages suggest.

import { command } from '../errors/hints.js';

export const pullHint = (): string => `${command('pull --identity KEY')} fetches the newest copy`;

export const newFingerprintHint = (): string =>
  `if another administrator has replaced the keys, ask for the new fingerprint and put it in your key file; then ${pullHint()}`;

export const upCommandLine = (): string => command('up --detach');
