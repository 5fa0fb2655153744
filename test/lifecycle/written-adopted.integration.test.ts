import { testWritten } from './adopted/replay.ts';
import { quickSequences } from './adopted/written.ts';

testWritten(quickSequences);
