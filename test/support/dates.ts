import { dayMs } from '#pki';

export const daysAgo = (days: number): Date => new Date(Date.now() - days * dayMs);
