import { transportEndingsSuite } from '../../../testkit/suites/transport-endings-suite.ts';
import { transportHostileSuite } from '../../../testkit/suites/transport-hostile-suite.ts';
import { transportPeersSuite } from '../../../testkit/suites/transport-peers-suite.ts';
import { transportSuite } from '../../../testkit/suites/transport-suite.ts';
import { transportTlsConnectionsSuite } from '../../../testkit/suites/transport-tls-connections-suite.ts';
import { transportTlsHostileSuite } from '../../../testkit/suites/transport-tls-hostile-suite.ts';
import { transportTlsSuite } from '../../../testkit/suites/transport-tls-suite.ts';
import { dialTls, dialUnix } from '../client/rpc-channel.ts';
import { createRpcServer } from '../server/rpc-server.ts';

const own = {
  createServer: createRpcServer,
  dialUnix,
  dialTls,
};

transportSuite('own', own);
transportEndingsSuite('own', own);
transportHostileSuite('own', own);
transportPeersSuite('own', own);
transportTlsSuite('own', own);
transportTlsConnectionsSuite('own', own);
transportTlsHostileSuite('own', own);
