import { sigil } from '../../../proto/gen/server-mesh.js';
import { serverStream, unary } from './method.ts';

const service = 'sigil.server.v1.Mesh';
const { v1 } = sigil.server;

/** The methods of `sigil.server.v1.Mesh`. */
export const meshService = {
  WatchTable: serverStream(`${service}/WatchTable`, v1.WatchTableRequest, v1.TableChange),
  ReportConnections: unary(
    `${service}/ReportConnections`,
    v1.ReportConnectionsRequest,
    v1.ReportConnectionsResponse,
  ),
  ReportSidecars: unary(
    `${service}/ReportSidecars`,
    v1.ReportSidecarsRequest,
    v1.ReportSidecarsResponse,
  ),
  ListPods: serverStream(`${service}/ListPods`, v1.MeshListRequest, v1.MeshPods),
  ListConnections: serverStream(
    `${service}/ListConnections`,
    v1.MeshListRequest,
    v1.MeshConnections,
  ),
  ExplainCall: unary(`${service}/ExplainCall`, v1.ExplainCallRequest, v1.ExplainCallResponse),
  SuggestPolicies: unary(
    `${service}/SuggestPolicies`,
    v1.SuggestPoliciesRequest,
    v1.SuggestPoliciesResponse,
  ),
  CheckPolicies: unary(
    `${service}/CheckPolicies`,
    v1.CheckPoliciesRequest,
    v1.CheckPoliciesResponse,
  ),
  GetPolicyStatus: unary(`${service}/GetPolicyStatus`, v1.MeshListRequest, v1.PolicyStatusResponse),
  BlockIdentity: unary(`${service}/BlockIdentity`, v1.BlockRequest, v1.BlockResponse),
  UnblockIdentity: unary(`${service}/UnblockIdentity`, v1.BlockRequest, v1.BlockResponse),
  ListBlocks: unary(`${service}/ListBlocks`, v1.ListBlocksRequest, v1.ListBlocksResponse),
  CheckNamespace: unary(`${service}/CheckNamespace`, v1.MeshListRequest, v1.CheckNamespaceResponse),
  CheckCluster: unary(`${service}/CheckCluster`, v1.MeshListRequest, v1.CheckClusterResponse),
};

export type WatchTableRequest = InstanceType<typeof v1.WatchTableRequest>;
export type TableChange = InstanceType<typeof v1.TableChange>;
export type MeshPod = InstanceType<typeof v1.MeshPod>;
export type MeshConnection = InstanceType<typeof v1.MeshConnection>;
export type ObservationCoverage = InstanceType<typeof v1.ObservationCoverage>;
export type PolicyStatusResponse = InstanceType<typeof v1.PolicyStatusResponse>;
export type BlockResponse = InstanceType<typeof v1.BlockResponse>;
export type CallVerdict = InstanceType<typeof v1.CallVerdict>;
export type NamespaceFinding = InstanceType<typeof v1.NamespaceFinding>;
