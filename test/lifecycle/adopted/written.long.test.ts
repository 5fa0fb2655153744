import { testWritten } from './replay.js';
import { longSequences } from './written.js';

testWritten(longSequences);
