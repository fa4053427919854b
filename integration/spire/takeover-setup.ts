import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseCertificate } from '../../common/x509/certificate.ts';
import { certificatesToPem } from '../../common/x509/pem.ts';
import { Connection } from '../../server/datastore/sqlite/connection.ts';
import type { TestPostgres } from '../../testkit/database/postgres.ts';
import { createTestCa } from '../../testkit/pki/test-ca.ts';
import { startAgent } from '../harness/agent.ts';
import { runCli, runCliOrFail, type CliResult } from '../harness/programs.ts';
import { RunningServer, startServer, type ServerOptions } from '../harness/server.ts';
import type { Workspace } from '../harness/workspace.ts';
import { ours, spire } from './peers.ts';

/** A running spire-server, and a sigil-server with the same configuration file that was not started. */
interface TakeoverSetup {
  readonly spire: RunningServer;
  readonly sigil: RunningServer;
  /** The options that name the database. */
  readonly options: ServerOptions;
  readonly takeover: (...flags: string[]) => Promise<CliResult>;
  /** Stops SPIRE, takes over and starts Sigil. Returns the command's output. */
  readonly switchOver: (...flags: string[]) => Promise<string>;
  /** Runs a statement in SPIRE's database. */
  readonly sql: (statement: string) => Promise<unknown>;
  /** Deletes Sigil's database, as the manual says to after going back. */
  readonly deleteOurs: () => Promise<unknown>;
}

let databases = 0;

export async function startSpire(
  workspace: Workspace,
  postgres: TestPostgres | undefined,
  given: ServerOptions = {},
): Promise<TakeoverSetup> {
  const database = await (postgres === undefined ? sqliteIn(workspace) : postgresIn(postgres));
  const options = { ...given, ...database.options };
  const theirs = await startServer(workspace, { ...options, programs: spire });
  const config = readFileSync(theirs.configPath, 'utf8');
  const sigil = new RunningServer(workspace, { ...options, programs: ours }, theirs.port);
  assert.equal(readFileSync(sigil.configPath, 'utf8'), config);
  const takeover = (...flags: string[]) =>
    runCli([...ours.server, 'takeover', '-config', theirs.configPath, ...flags]);
  const switchOver = async (...flags: string[]) => {
    await theirs.process.stop();
    const { code, stdout, stderr } = await takeover(...flags);
    assert.equal(code, 0, stderr);
    await sigil.start();
    return stdout;
  };
  return { spire: theirs, sigil, takeover, switchOver, ...database };
}

function sqliteIn(workspace: Workspace) {
  const path = join(workspace.path('server'), 'datastore.sqlite3');
  const sql = (statement: string) => {
    const connection = new Connection(path);
    try {
      return Promise.resolve(connection.all(statement));
    } finally {
      connection.close();
    }
  };
  const deleteOurs = () => rm(`${path}.sigil`);
  return Promise.resolve({ options: {}, sql, deleteOurs });
}

async function postgresIn(postgres: TestPostgres) {
  const name = `spire_${++databases}`;
  await postgres.sql(`CREATE DATABASE ${name}`);
  const where = `host=${postgres.folder} port=${postgres.port} user=sigil dbname=${name} sslmode=disable`;
  const sql = (statement: string) => postgres.sql(statement, name);
  return {
    options: { datastore: ['database_type = "postgres"', `connection_string = "${where}"`] },
    sql,
    deleteOurs: () => sql('DROP SCHEMA public_sigil_takeover CASCADE'),
  };
}

/** The fields of the commands' output that these tests read. */
interface Output {
  readonly agents: [{ id: { path: string }; x509svid_serial_number: string }];
  readonly entries: [{ id: string; selectors: [{ value: string }] }];
  readonly prepared_authority: { authority_id: string };
  readonly svid: { token: string };
  readonly x509_svid: [string];
  readonly count: number;
}

export const ask = (server: RunningServer, ...words: string[]) =>
  server.json(...words) as Promise<Output>;

export const node = 'spiffe://demo.test/node/agent';
const listings = [
  'entry show',
  'agent list',
  'bundle show',
  'bundle list',
  'federation list',
  'localauthority x509 show',
  'localauthority jwt show',
];

/** Everything that a server lists, read with SPIRE's command line from either server. */
export async function listAll(server: RunningServer) {
  const listed: Record<string, unknown> = {};
  for (const words of listings) {
    const flags = ['-socketPath', server.socketPath, '-output', 'json'];
    const text = await runCliOrFail([...spire.server, ...words.split(' '), ...flags]);
    listed[words] = JSON.parse(text);
  }
  // The one difference: a server records in the sequence number that it has started on the copy.
  return { ...listed, 'bundle show': { ...(listed['bundle show'] as object), sequence_number: 0 } };
}

/** Gives SPIRE a relationship, an entry that uses every field, a banned agent and an unused token. */
export async function fill(workspace: Workspace, server: RunningServer) {
  const partner = await createTestCa({ trustDomain: 'partner.test' });
  writeFileSync(workspace.path('partner.pem'), certificatesToPem([partner.rootDer]));
  await server.json(
    ...'federation create -trustDomain partner.test -bundleEndpointProfile https_spiffe'.split(' '),
    ...['-bundleEndpointURL', 'https://127.0.0.1:1/bundle'],
    ...['-endpointSpiffeID', 'spiffe://partner.test/server'],
    ...['-trustDomainBundlePath', workspace.path('partner.pem')],
  );
  const fields = `-entryID full -spiffeID spiffe://demo.test/full -parentID ${node} -selector a:1 -selector b:2:é
    -dns z.demo.test -dns a.demo.test -federatesWith spiffe://partner.test -admin -downstream -hint internal
    -x509SVIDTTL 900 -jwtSVIDTTL 120 -entryExpiry 4102444800 -disableX509SVIDPrefetch -jwtSVIDIncludeJTI`;
  await server.json('entry', 'create', ...fields.split(/\s+/));
  await server.json('entry', 'update', ...fields.replace('900', '901').split(/\s+/));
  const banned = await startAgent(workspace, server, { programs: spire, name: 'banned' });
  await banned.process.stop();
  const [{ id }] = (await ask(server, 'agent', 'list')).agents;
  await server.json('agent', 'ban', '-spiffeID', `spiffe://demo.test${id.path}`);
  await server.joinToken('spiffe://demo.test/node/unused');
}

export async function issuerOfNewSvids(server: RunningServer) {
  const minted = await ask(server, 'x509', 'mint', '-spiffeID', 'spiffe://demo.test/probe');
  return parseCertificate(Buffer.from(minted.x509_svid[0], 'base64')).authorityKeyId;
}

/** Returns the log of a server that refuses to start. */
export const refusalOf = async (server: RunningServer) =>
  (await runCli([...ours.server, 'run', '-config', server.configPath])).stdout;
