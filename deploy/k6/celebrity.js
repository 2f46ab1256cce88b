// One very hot key: it slows its shard, and every other key on that shard.
import { celebrityKey, celebrityScenarios, latencies, limits, summary, summaryTrendStats, value } from './lab.js';

export { celebrity, normal } from './lab.js';

export const options = { scenarios: celebrityScenarios, thresholds: limits(2000, 0.2), summaryTrendStats };

export function handleSummary(data) {
  return summary('celebrity_user_hot_key', data, {
    celebrity_key: celebrityKey,
    overall: latencies(data),
    celebrity_traffic: latencies(data, 'celebrity_latency'),
    normal_traffic: latencies(data, 'normal_latency'),
    cache_hit_rate: value(data, 'cache_hits', 'rate'),
    error_rate: value(data, 'errors', 'rate'),
  });
}
