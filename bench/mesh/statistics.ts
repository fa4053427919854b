export function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}

export function quantile(numbers: readonly number[], share: number): number {
  return Math.round(numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length * share)] ?? NaN);
}

/** Returns the geometric mean, and two standard errors. */
export function describeRatios(ratios: readonly number[]): string {
  const logs = ratios.map(Math.log);
  const mean = sum(logs) / logs.length;
  const error = Math.hypot(...logs.map((log) => log - mean)) / logs.length;
  return `${Math.exp(mean).toFixed(3)} ± ${(2 * error * Math.exp(mean)).toFixed(3)}`;
}
