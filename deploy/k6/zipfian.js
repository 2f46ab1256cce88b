// Few keys get most requests: the n-th most popular of a thousand occurs 1 / n^1.5 as often as the first, user-0.
import { latencies, limits, read, stream, summary, summaryTrendStats, value } from './lab.js';

export const options = {
  scenarios: { zipfian: stream(50, 'load') },
  thresholds: limits(1000, 0.1),
  summaryTrendStats,
};

const upTo = [];
for (let n = 1, sum = 0; n <= 1000; n++) upTo.push((sum += n ** -1.5));

export function load() {
  const drawn = Math.random() * upTo[upTo.length - 1];
  read(`user-${upTo.findIndex((sum) => drawn < sum)}`);
}

export function handleSummary(data) {
  return summary('zipfian_distribution', data, { ...latencies(data), error_rate: value(data, 'errors', 'rate') });
}
