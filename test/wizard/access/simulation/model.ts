// Who should have which access, according to what the simulated people did. It shares no code with the product.

export type Owner = 'plan' | 'request' | 'sign-in';

export interface ModelGrant {
  readonly source: Owner;
  /** In ms. */
  readonly until: number | undefined;
}

export interface ModelUser {
  readonly owner: Owner;
  readonly grants: Map<string, ModelGrant>;
  /** Granted with etcdctl. Commands may revoke them, but never grant them. */
  readonly direct: Set<string>;
  /** Revoked with etcdctl, or lost in a way that the manual describes. Commands may grant them again. */
  readonly optional: Set<string>;
  /** Of a user of single sign-on: their account, and its groups at the last check. */
  account?: Account;
  groups?: readonly string[];
}

/** An account at the provider. */
export interface Account {
  readonly subject: string;
  groups: readonly string[];
  /** `failing` is a deleted account for which the provider answers with a server error. */
  state: 'active' | 'deleted' | 'failing';
  /** Only the latest refresh token works. */
  token: number;
}

export class Model {
  readonly users = new Map<string, ModelUser>();
  /** The prefix that each role may write. */
  readonly roles = new Map<string, string>();
  /** Every role that a name has had a grant for. */
  readonly everGranted = new Set<string>();
  now = Date.UTC(2030, 0, 1);

  add(name: string, owner: Owner): ModelUser {
    const user = { owner, grants: new Map(), direct: new Set<string>(), optional: new Set<string>() };
    this.users.set(name, user);
    return user;
  }

  grant(name: string, role: string, grant: ModelGrant): void {
    const user = this.users.get(name);
    user?.grants.set(role, grant);
    user?.optional.delete(role);
    this.everGranted.add(`${name} ${role}`);
  }

  /** A user whose groups give no role also loses the roles that they requested. */
  setGroupRoles(name: string, roles: readonly string[]): void {
    const { grants } = this.users.get(name) as ModelUser;
    for (const [role, { source }] of grants) if (source === 'sign-in' || roles.length === 0) grants.delete(role);
    for (const role of roles) this.grant(name, role, { source: 'sign-in', until: undefined });
  }

  isGranted(name: string, role: string): boolean {
    const grant = this.users.get(name)?.grants.get(role);
    return grant !== undefined && (grant.until ?? Number.POSITIVE_INFINITY) > this.now;
  }

  activeRoles = (name: string): string[] =>
    [...(this.users.get(name)?.grants.keys() ?? [])].filter((role) => this.isGranted(name, role));

  namesOf = (...owners: readonly Owner[]): string[] =>
    [...this.users].flatMap(([name, { owner }]) => (owners.includes(owner) ? name : []));
}
