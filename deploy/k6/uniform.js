// A thousand equally popular keys: the shards share the load.
import { latencies, limits, pick, read, stream, summary, summaryTrendStats, value } from './lab.js';

export const options = {
  scenarios: { uniform: stream(50, 'load') },
  thresholds: limits(500, 0.1),
  summaryTrendStats,
};

export function load() {
  read(pick('user', 1000));
}

export function handleSummary(data) {
  return summary('uniform_distribution', data, { ...latencies(data), error_rate: value(data, 'errors', 'rate') });
}
