import test, { type ExecutionContext } from 'ava';
import type { Requirement } from '../support/required-tools.ts';
import { comparable } from './answers.ts';
import { LocalCluster } from './local-cluster.ts';
import { readStory, type Step } from './stories.ts';

/** What is said when a command is wrong in itself: the story would compare nothing. */
const misunderstood = /^stderr: sh: .*not found|unknown (command|flag|shorthand)|syntax error|panic:|gave up waiting/m;

/** Runs before each command. It enters the temporary folder that contains DIR. */
const prelude = `cd "$KITS/../.."
wait_for_lines() {
  count=$1; shift
  for _ in $(seq 600); do
    [ "$("$@" 2>/dev/null | grep -c .)" -ge "$count" ] && return
    sleep 0.1
  done
  echo "gave up waiting for $*" >&2
}
# Prints each member's endpoint, its ID, and whether it leads.
leadership() { etcdctl endpoint status | sed -E 's/^([^,]*), ([^,]*), .*B, (true|false), .*/\\1 \\2 \\3/'; }
command -v etcdutl >/dev/null || etcdutl() { etcdctl "$@"; }
`;

/** Two clusters of the same plan, ours and a real etcd's, for as long as the file's tests run. */
export class Comparison {
  #clusters: Promise<readonly [theirs: LocalCluster, ours: LocalCluster]> | undefined;
  readonly #requirement: Requirement;

  constructor(requirement: Requirement, count: number) {
    this.#requirement = requirement;
    if (!requirement.present) return;
    test.before(`${count} of each engine come up`, async () => {
      this.#clusters = Promise.all([LocalCluster.start('etcd', count), LocalCluster.start('included', count)]);
      await this.#clusters;
    });
    test.after.always(`${count} of each engine go down`, async () => {
      for (const cluster of await (this.#clusters ?? [])) await cluster.stop();
    });
  }

  /** Tests that every command of the story comes to the same with both. Stories go on where the one before ended. */
  story(name: string): void {
    const { title, steps } = readStory(name);
    this.#requirement.serial(title, async (t) => {
      const differing: Record<string, unknown> = {};
      for (const step of steps) {
        const [expected, got] = await this.#answers(t, step);
        if (expected.join('\n') !== got.join('\n')) differing[`${step.user}$ ${step.command}`] = { expected, got };
      }
      t.deepEqual(differing, {});
    });
  }

  /** Tests that asking comes to the same with both. */
  same(title: string, ask: (cluster: LocalCluster) => Promise<unknown>): void {
    this.#requirement.serial(title, async (t) => {
      const [theirs, ours] = await Promise.all((await this.#both()).map(ask));
      t.deepEqual(ours, theirs);
    });
  }

  async #both(): Promise<readonly [theirs: LocalCluster, ours: LocalCluster]> {
    const clusters = await this.#clusters;
    if (clusters === undefined) throw new Error('the clusters did not start');
    return clusters;
  }

  async #answers(t: ExecutionContext, { user, command, ours }: Step) {
    const both = await this.#both();
    const [theirs = [], got = []] = await Promise.all(
      both.map(async (cluster) => {
        const [other = cluster] = both.filter((each) => each !== cluster);
        return comparable(cluster, await cluster.shell(user, prelude + command, { STRANGERS: other.kits }));
      }),
    );
    t.notRegex(theirs.join('\n'), misunderstood, command);
    return [ours ?? theirs, got] as const;
  }
}
