import { expect, it } from 'vitest'
import { NodeMetrics } from '../../../src/node/metrics/metrics.ts'
import { SliceMetrics } from '../../../src/node/metrics/slice-metrics.ts'

it('shows every request that was answered, however many there were between two looks', async () => {
  const metrics = new NodeMetrics('1.2.3')
  for (let count = 0; count < 2_500; count++) metrics.request('GET', 200, 2)
  metrics.request('PUT', 201, 700)
  metrics.request('BREW', 405, 2)
  const first = await samplesOf(metrics)
  expect(first.get('aether_http_requests_total{method="GET",status="200"}')).toBe(2_500)
  expect(first.get('aether_http_requests_total{method="PUT",status="201"}')).toBe(1)
  expect(first.get('aether_http_requests_total{method="OTHER",status="405"}')).toBe(1)
  expect(first.get('aether_http_request_duration_seconds_count{method="GET"}')).toBe(2_500)
  expect(first.get('aether_http_request_duration_seconds_bucket{le="0.005",method="GET"}')).toBe(
    2_500,
  )
  expect(first.get('aether_http_request_duration_seconds_sum{method="PUT"}')).toBe(0.7)

  metrics.request('GET', 200, 2)
  const second = await samplesOf(metrics)
  expect(second.get('aether_http_requests_total{method="GET",status="200"}')).toBe(2_501)
  expect(second.get('aether_http_request_duration_seconds_count{method="GET"}')).toBe(2_501)
})

it('escapes quotes in the label values of a slice metric, but not in its help text', () => {
  const metrics = new SliceMetrics(() => [{ id: 'i', blueprint: 'b', slice: 's' }])
  const text = 'a "b"\\\n'
  const values = [{ labels: { label: text }, value: 1 }]
  metrics.report('i', [{ name: 'calls', help: text, type: 'counter', values }])
  expect(metrics.text().split('\n')).toEqual([
    String.raw`# HELP calls a "b"\\\n`,
    '# TYPE calls counter',
    String.raw`calls{label="a \"b\"\\\n",instance="i",blueprint="b",slice="s"} 1`,
    '',
  ])
})

async function samplesOf(metrics: NodeMetrics): Promise<ReadonlyMap<string, number>> {
  const { body } = await metrics.text()
  const lines = body.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return new Map(
    lines.map((line) => [
      line.slice(0, line.lastIndexOf(' ')),
      Number(line.slice(line.lastIndexOf(' ') + 1)),
    ]),
  )
}
