// The celebrity's load, served from the gateway's cache.
import http from 'k6/http';
import {
  baseUrl, celebrityKey, celebrityScenarios, latencies, limits, summary, summaryTrendStats, value,
} from './lab.js';

export { celebrity, normal } from './lab.js';

export const options = { scenarios: celebrityScenarios, thresholds: limits(500, 0.1), summaryTrendStats };

/** Runs once, before the load. */
export function setup() {
  const answer = http.post(`${baseUrl}/admin/cache`, JSON.stringify({ enabled: true, ttl_seconds: 60 }));
  if (answer.status !== 200) throw new Error(`the gateway returned ${answer.status} when told to turn its cache on`);
}

export function handleSummary(data) {
  return summary('celebrity_user_with_caching_mitigation', data, {
    celebrity_key: celebrityKey,
    latency: latencies(data),
    celebrity_traffic: latencies(data, 'celebrity_latency'),
    normal_traffic: latencies(data, 'normal_latency'),
    cache_hit_rate: value(data, 'cache_hits', 'rate'),
    error_rate: value(data, 'errors', 'rate'),
  });
}
