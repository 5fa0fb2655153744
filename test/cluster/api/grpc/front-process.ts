import type { ExecutionContext } from 'ava';
import { startFront } from '../http/front.ts';

// A client port in a process of its own, whose heap can be limited: tells its URL, and ends with whoever started it.

const { url } = await startFront({ teardown: () => {} } as unknown as ExecutionContext);
process.send?.(url);
process.on('disconnect', () => process.exit());
