import { spire } from '../../../proto/gen/spire-agent-api.js';
import { unary } from './method.ts';

const service = 'spire.api.agent.logger.v1.Logger';
const { v1 } = spire.api.agent.logger;
const { types } = spire.api;

/** The methods of `spire.api.agent.logger.v1.Logger`. */
export const agentLoggerService = {
  GetLogger: unary(`${service}/GetLogger`, v1.GetLoggerRequest, types.Logger),
  SetLogLevel: unary(`${service}/SetLogLevel`, v1.SetLogLevelRequest, types.Logger),
  ResetLogLevel: unary(`${service}/ResetLogLevel`, v1.ResetLogLevelRequest, types.Logger),
};
