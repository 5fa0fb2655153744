import { testWritten } from './replay.ts';
import { longSequences } from './written.ts';

testWritten(longSequences);
