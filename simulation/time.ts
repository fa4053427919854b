export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

/** The time after the last disturbance within which the world must recover. */
export const recoveryMs = 10 * minuteMs;

/** The servers' `datastore_outage_limit`. It is below half of their `ca_ttl`, the other limit of an outage. */
export const outageLimitMs = 72 * hourMs;
