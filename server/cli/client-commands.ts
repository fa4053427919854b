import type { Command } from '../../common/cli/command.ts';
import { loggerCommands } from '../../common/cli/logger-commands.ts';
import { serverLoggerService } from '../../common/rpc/services/server-logger.ts';
import { socketFlags, withServer } from './shared/admin-connection.ts';
import { agentAuthorizedEntries } from './agents/agent-authorized-entries.ts';
import { agentCount, agentList } from './agents/agent-list.ts';
import { agentBan, agentEvict, agentShow } from './agents/agent-one.ts';
import { agentPurge } from './agents/agent-purge.ts';
import { agentStatus } from './agents/agent-status.ts';
import { bundleCount, bundleDelete, bundleSet } from './bundles/bundle-write.ts';
import { bundleList, bundleShow } from './bundles/bundle.ts';
import { debugGetInfo } from './operation/debug.ts';
import {
  enrollmentPepperStatus,
  enrollmentReviewerRetire,
  enrollmentReviewerStatus,
} from './enrollment/enrollment-keys.ts';
import { enrollmentCheck, enrollmentDrift } from './enrollment/enrollment-look.ts';
import { enrollmentProfilePrepare } from './enrollment/enrollment-prepare.ts';
import {
  enrollmentProfileBind,
  enrollmentProfileCreate,
  enrollmentProfileList,
  enrollmentProfileRetire,
  enrollmentProfileShow,
  enrollmentProfileUpdate,
} from './enrollment/enrollment-profile.ts';
import {
  enrollmentTokenCreate,
  enrollmentTokenList,
  enrollmentTokenRevoke,
} from './enrollment/enrollment-token.ts';
import { entryApply } from './entries/entry-apply.ts';
import { entryCount } from './entries/entry-count.ts';
import { entryCreate } from './entries/entry-create.ts';
import { entryDelete } from './entries/entry-delete.ts';
import { entryExplain } from './entries/entry-explain.ts';
import { entryShow } from './entries/entry-show.ts';
import { entryUpdate } from './entries/entry-update.ts';
import { federationCreate, federationUpdate } from './federation/federation-write.ts';
import {
  federationDelete,
  federationList,
  federationRefresh,
  federationShow,
} from './federation/federation.ts';
import { healthcheck } from './operation/healthcheck.ts';
import { jwtMint } from './authority/jwt-mint.ts';
import { localAuthorityCommands } from './authority/local-authority.ts';
import { localAuthorityReplace } from './authority/replace.ts';
import { meshCommands } from './mesh/mesh-commands.ts';
import { registrationAdopt, registrationPlan } from './registration/registration-commands.ts';
import { showCommands } from './show.ts';
import { tokenGenerate } from './agents/token.ts';
import { upstreamAuthorityRevoke, upstreamAuthorityTaint } from './authority/upstream-authority.ts';
import { x509Mint } from './authority/x509-mint.ts';

/** The commands that call a running server. `commands.ts` adds the others, such as `run` and `validate`. */
export const clientCommands: readonly Command[] = [
  agentAuthorizedEntries,
  agentBan,
  agentCount,
  agentEvict,
  agentList,
  agentPurge,
  agentShow,
  agentStatus,
  bundleCount,
  bundleDelete,
  bundleList,
  bundleSet,
  bundleShow,
  debugGetInfo,
  enrollmentCheck,
  enrollmentDrift,
  enrollmentPepperStatus,
  enrollmentProfileBind,
  enrollmentProfileCreate,
  enrollmentProfileList,
  enrollmentProfilePrepare,
  enrollmentProfileRetire,
  enrollmentProfileShow,
  enrollmentProfileUpdate,
  enrollmentReviewerRetire,
  enrollmentReviewerStatus,
  enrollmentTokenCreate,
  enrollmentTokenList,
  enrollmentTokenRevoke,
  entryApply,
  entryCount,
  entryCreate,
  entryDelete,
  entryExplain,
  entryShow,
  entryUpdate,
  federationCreate,
  federationDelete,
  federationList,
  federationRefresh,
  federationShow,
  federationUpdate,
  healthcheck,
  jwtMint,
  ...localAuthorityCommands,
  localAuthorityReplace,
  ...loggerCommands(serverLoggerService, { flags: socketFlags, connect: withServer }),
  ...meshCommands,
  registrationAdopt,
  registrationPlan,
  ...showCommands,
  tokenGenerate,
  upstreamAuthorityRevoke,
  upstreamAuthorityTaint,
  x509Mint,
];
