export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

/** This long after the last disturbance everything must be well again. */
export const recoveryMs = 10 * minuteMs;
