import { cancellationCases } from './cases/http2.js';
import { testLimits } from './limit-case.js';

testLimits(cancellationCases);

// The limit depends on the version of Node.js.
const node = process.env.QUORATE_INTEROP_NODE;
if (node) testLimits(cancellationCases.map((each) => ({ ...each, node, variant: `${each.variant}, on ${node}` })));
