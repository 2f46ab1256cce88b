// What the four loads of the hot-partition lab have in common. 'divvy load --profile NAME' sends the same without k6.
//   k6 run -e BASE_URL=http://127.0.0.1:8000 -e DURATION=2m deploy/k6/celebrity.js
import http from 'k6/http';
import { Rate, Trend } from 'k6/metrics';

export const baseUrl = __ENV.BASE_URL || 'http://127.0.0.1:8000';
export const celebrityKey = 'celebrity-user-kardashian';

const errors = new Rate('errors');
const cacheHits = new Rate('cache_hits');
const trends = {
  celebrity_traffic: new Trend('celebrity_latency'),
  normal_traffic: new Trend('normal_latency'),
};

/** Requests at a constant rate, without waiting for earlier responses. */
export function stream(rate, exec) {
  return {
    executor: 'constant-arrival-rate',
    rate,
    timeUnit: '1s',
    duration: __ENV.DURATION || '2m',
    preAllocatedVUs: Math.ceil(rate / 2),
    maxVUs: 2 * rate,
    exec,
  };
}

export function limits(p95, failed) {
  return { http_req_duration: [`p(95)<${p95}`], errors: [`rate<${failed}`] };
}

/** Requests a key and records the outcome. */
export function read(key, traffic) {
  const answer = http.get(`${baseUrl}/data/${encodeURIComponent(key)}`, { tags: { name: 'GET /data/{key}' } });
  errors.add(answer.status !== 200);
  if (answer.status === 200) cacheHits.add(answer.json('cache_hit') === true);
  if (traffic) trends[traffic].add(answer.timings.duration);
}

export function pick(prefix, count) {
  return `${prefix}-${Math.floor(Math.random() * count)}`;
}

/** The loads with a celebrity: 30 requests per second for 500 users, and 100 for one. */
export const celebrityScenarios = {
  normal: stream(30, 'normal'),
  celebrity: stream(100, 'celebrity'),
};

export function normal() {
  read(pick('normal-user', 500), 'normal_traffic');
}

export function celebrity() {
  read(celebrityKey, 'celebrity_traffic');
}

/** The summary in the format of 'divvy load -o json'. */
export function summary(scenario, data, more) {
  return { stdout: `${JSON.stringify({ scenario, total_requests: value(data, 'http_reqs', 'count'), ...more }, null, 2)}\n` };
}

export function latencies(data, metric = 'http_req_duration') {
  return {
    avg_latency_ms: value(data, metric, 'avg'),
    p95_latency_ms: value(data, metric, 'p(95)'),
    p99_latency_ms: value(data, metric, 'p(99)'),
  };
}

export function value(data, metric, name) {
  return data.metrics[metric] ? data.metrics[metric].values[name] : 0;
}

/** k6 leaves the 99th percentile out unless it is asked for. */
export const summaryTrendStats = ['avg', 'med', 'max', 'p(95)', 'p(99)'];
