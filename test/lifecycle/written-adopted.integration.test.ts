import { testWritten } from './adopted/replay.js';
import { quickSequences } from './adopted/written.js';

testWritten(quickSequences);
