// Real clients that try a credential: the etcd3 package writes, and etcdctl watches.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { Etcd3, GRPCDeadlineExceededError } from 'etcd3';
import { ClusterError, EtcdClient } from '#cluster';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import type { TestCluster } from '../../../support/local-cluster.ts';
import { eventually } from '../../../support/wait.ts';
import type { Kit } from '../../portal/kits.ts';

/** Whether something gives access now. */
export type Probe = () => Promise<boolean>;

export interface Login {
  readonly username: string;
  readonly password: string;
}

const timeoutMs = 20_000;
/** How long a watch may lag behind another one. */
const lagMs = 300;

export class TestClients {
  readonly #cluster: TestCluster;
  readonly #endpoint: string;
  readonly #closers: (() => void)[] = [];

  constructor(t: ExecutionContext, cluster: TestCluster) {
    this.#cluster = cluster;
    this.#endpoint = `https://localhost:${cluster.members[0]?.clientPort}`;
    t.teardown(() => this.close());
  }

  /** Of a user whom no test changes. A password works over any valid certificate. */
  get bystander(): Kit {
    return { name: 'app', folder: this.#cluster.at('users/app') };
  }

  close(): void {
    for (const close of this.#closers.splice(0)) close();
  }

  #filesOf({ folder, name }: Kit): Readonly<Record<'cacert' | 'cert' | 'key', string>> {
    const cacert = join(this.bystander.folder, 'ca.crt');
    return { cacert, cert: join(folder, `${name}.crt`), key: join(folder, `${name}.key`) };
  }

  /** Writes over one connection, and with one token, for as long as they last. */
  connection(kit: Kit, auth?: Login): Probe {
    const { cacert, cert, key } = this.#filesOf(kit);
    const client = new Etcd3({
      hosts: this.#endpoint,
      credentials: {
        rootCertificate: readFileSync(cacert),
        certChain: readFileSync(cert),
        privateKey: readFileSync(key),
      },
      grpcOptions: { 'grpc.use_local_subchannel_pool': 1 },
      defaultCallOptions: () => ({ deadline: Date.now() + timeoutMs }),
      ...(auth && { auth }),
    });
    this.#closers.push(() => client.close());
    return () =>
      client
        .put('/app/written')
        .value('1')
        .exec()
        .then(
          () => true,
          (error: unknown) => {
            if (error instanceof GRPCDeadlineExceededError) throw error;
            return false;
          },
        );
  }

  /** Writes over a new connection each time. */
  newConnections(kit: Kit, auth?: Login): Probe {
    return () => this.connection(kit, auth)();
  }

  /** Signs in now, and then writes with that token over a new connection each time. */
  async token({ username, password }: Login): Promise<Probe> {
    const { cacert, cert, key } = this.#filesOf(this.bystander);
    const tls = { ca: readFileSync(cacert, 'utf8'), cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };
    const call = async <Result>(work: (client: EtcdClient) => Promise<Result>): Promise<Result> => {
      const client = EtcdClient.connect({ endpoints: [this.#endpoint], tls });
      return work(client).finally(() => client.close());
    };
    const token = await call((client) => client.auth.authenticate(username, password, { timeoutMs }));
    return () =>
      call(async (client) => {
        client.useToken(token);
        await client.put('/app/written', '1', { timeoutMs });
        return true;
      }).catch((error: unknown) => {
        if (!(error instanceof ClusterError) || error.code === 'timeout') throw error;
        return false;
      });
  }

  #startWatch(kit: Kit, auth?: Login): (value: string) => boolean {
    // On a busy machine, checking a password takes longer than etcdctl's default of two seconds.
    const flags = Object.entries({ ...this.#filesOf(kit), endpoints: this.#endpoint, 'dial-timeout': '30s' });
    const child = spawn('etcdctl', [...flags.map(([flag, value]) => `--${flag}=${value}`), 'watch', '/app/watched'], {
      stdio: ['ignore', 'pipe', 'ignore'],
      env: { ...process.env, ETCDCTL_USER: auth && `${auth.username}:${auth.password}` },
    });
    this.#closers.push(() => child.kill('SIGKILL'));
    let events = '';
    child.stdout.on('data', (chunk) => {
      events += chunk;
    });
    return (value) => events.includes(value);
  }

  async #writeUntil(hasArrived: (value: string) => boolean): Promise<string> {
    const value = crypto.randomUUID();
    const root = etcdctlAs(this.#cluster, 'root');
    return eventually('a watch receives a change', async () => {
      await root('put', '/app/watched', value);
      return hasArrived(value) ? value : undefined;
    });
  }

  /** Starts a watch. The probe tells whether it gets a change that a bystander's watch has got. */
  async watch(kit: Kit, auth?: Login): Promise<Probe> {
    const hasReceived = this.#startWatch(kit, auth);
    await this.#writeUntil(hasReceived);
    return async () => {
      const value = await this.#writeUntil(this.#startWatch(this.bystander));
      if (!hasReceived(value)) await delay(lagMs);
      return hasReceived(value);
    };
  }
}
