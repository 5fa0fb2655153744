export { LeaseDeadlines } from './deadlines.ts';
export { LeaseKeeper } from './keeper.ts';
export { checkLeaseTtl, type Lease, type LeaseObserver, Leases } from './leases.ts';
export { Lessor } from './lessor.ts';
