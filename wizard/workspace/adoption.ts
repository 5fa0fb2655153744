import { join } from 'node:path';
import * as z from 'zod';
import { isTaken, readTextIfPresent } from '#pki';
import { adoptedRecord } from './adopted-record.js';
import { planFile } from './layout.js';
import { readStateFile, writeStateFile } from './state-file.js';

// An adopted cluster has clients and permissions that the plan does not know.

/** How `quorate adopt` starts the plan. For members on this machine, earlier versions left no other trace. */
export const adoptedHeader = '# Written by quorate adopt';

const shape = z.array(z.object({ name: z.string(), file: z.string() }));

/** The common name of a client certificate, and where the certificate was found. */
export type KnownClient = z.infer<typeof shape>[number];

const clientsPath = (dir: string): string => join(dir, 'adopted-clients.json');

export const recordClients = (dir: string, clients: readonly KnownClient[]): Promise<void> =>
  writeStateFile(clientsPath(dir), clients);

export const recordedClients = async (dir: string): Promise<readonly KnownClient[]> =>
  (await readStateFile(clientsPath(dir), shape, 'replace its content with [], and use quorate bootstrap --clients')) ??
  [];

export const isAdopted = async (dir: string): Promise<boolean> =>
  (await isTaken(clientsPath(dir))) ||
  (await isTaken(adoptedRecord(dir))) ||
  ((await readTextIfPresent(join(dir, planFile))) ?? '').includes(adoptedHeader);
