export { LeaseDeadlines } from './deadlines.js';
export { LeaseKeeper } from './keeper.js';
export { checkLeaseTtl, type Lease, type LeaseObserver, Leases } from './leases.js';
export { Lessor } from './lessor.js';
