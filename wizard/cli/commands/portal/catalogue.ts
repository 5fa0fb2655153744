import { type Catalogue, jsonOption } from '../command.js';

// The commands with which people get access by themselves, in the order of --help.

export const portalCommands: Catalogue = {
  invite: {
    summary: 'invite a user, who makes a key and gets the certificate by a link',
    arguments: { '<name>': 'user name' },
    options: {
      '--role <roles...>': 'roles of the user, from the plan; root may do everything',
      '--for <time>': 'how long the link can be used, such as 2h or 3d; by default 24h',
      '--approve': 'you approve the key first: quorate user approve NAME',
      ...jsonOption,
    },
    examples: {
      'quorate invite ann --role app-writer': 'prints a link and a code for ann; quorate portal has to run',
      'quorate invite ann': 'for another machine of ann, or after the certificate has ended',
    },
    changesDir: true,
    changesCluster: true,
    load: async () => (await import('./invite.js')).invite,
  },
  portal: {
    summary: 'run the web page where invited users get their certificates',
    options: {
      '--host <name>': 'the name or address in links, which is kept in the plan; by default that of the first member',
      '--prepare': 'only make its files, and print their folder',
      '--folder <folder>': "run from a copy of DIR's folder portal, on another machine",
    },
    examples: { 'quorate portal': 'runs until Ctrl-C; its port is 8443, or the one in the plan' },
    load: async () => (await import('./portal.js')).portal,
  },
  join: {
    summary: "get access by an invitation or the company's account, on your own machine",
    arguments: { '<link>': "the link that you were sent, or the portal's address with its #" },
    options: {
      '--out <folder>': 'folder for your key and certificate; by default ./NAME',
      '--code-env <name>': 'read the code from this environment variable, instead of asking',
      '--code-fd <n>': 'read it from this file descriptor',
      ...jsonOption,
    },
    examples: {
      "quorate join 'https://db1:8443/join/Zk3…#9fQ…'": 'asks for the code; put the link in quotes',
      "quorate join 'https://db1:8443/#9fQ…'":
        "signs in with the company's account; the portal's page shows the address",
    },
    load: async () => (await import('./join.js')).join,
  },
};
