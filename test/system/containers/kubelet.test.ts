/** The chart and the image under a real kubelet. The upgrade needs an otherwise idle machine. */
import { afterAll, beforeAll, describe, expect, onTestFailed, test } from 'vitest'
import { FULL, summarize } from '../../cluster/status-summary.ts'
import { CHART } from '../deploy/tools.ts'
import { KubeletCluster, NEXT } from './kubelet/cluster.ts'

const MINUTE = 60_000
const PATIENCE = { timeout: 10 * MINUTE, interval: 5_000 }
const PODS = ['aether-0', 'aether-1', 'aether-2']

describe('the chart under a kubelet', { shuffle: false, timeout: 30 * MINUTE }, () => {
  let cluster: KubeletCluster

  const upgrade = (values: string) =>
    cluster.run(
      `helm upgrade aether --reset-then-reuse-values --timeout 20m --set ${values}`,
      CHART,
    )
  const aether = (args: string) => cluster.run(`kubectl exec aether-0 -- aether ${args}`)
  const untilFull = () =>
    expect
      .poll(async () => summarize(JSON.parse(await aether('cluster status --json'))), PATIENCE)
      .toMatchObject({ ...FULL, quorum: '3 of 3', isMoving: false })

  beforeAll(async () => {
    cluster = new KubeletCluster()
    await cluster.start()
    await cluster.run(
      'kubectl label namespace default pod-security.kubernetes.io/enforce=restricted',
    )
    const values = 'replicas=3,settings.request_log=false'
    await cluster.run(`helm install aether --wait --timeout 10m --set ${values}`, CHART)
  }, 25 * MINUTE)

  afterAll(() => cluster.close())

  test.each([
    ['settings.anonymus_read=true', 'unknown key anonymus_read'],
    ['settings.idle_seconds=soon', 'idle_seconds: must be'],
    ['existingSecret=absent', '/run/aether/secrets/admin-token'],
  ])('an upgrade with %s fails with the reason, and changes nothing', async (values, reason) => {
    const versions =
      'statefulset/aether configmap/aether --output jsonpath={.items[*].metadata.generation}{.items[*].data}'
    const before = await cluster.run(`kubectl get ${versions}`)
    await expect(upgrade(values)).rejects.toThrow(reason)
    expect(await cluster.run(`kubectl get ${versions}`)).toBe(before)
  })

  test('an upgrade of three pods and their services loses no request', async () => {
    onTestFailed(async () => {
      for (const pod of PODS) console.log(await cluster.run(`kubectl logs ${pod} --tail 60`))
    })
    await untilFull()
    const secret = 'secret/aether --output jsonpath={.data.admin-token}'
    const token = atob(await cluster.run(`kubectl get ${secret}`))
    const { requests, failures } = await cluster.buildDuring(token, async () => {
      await upgrade(`image.tag=${NEXT}`)
      await untilFull()
    })
    console.log(`${failures.length} of ${requests} requests failed during the upgrade`)
    expect((await aether('cluster status')).match(new RegExp(` ${NEXT}$`, 'gm'))).toHaveLength(3)
    expect(await aether('infra list')).toContain(`artifact-repo  ${NEXT}`)
    expect(requests).toBeGreaterThan(100)
    expect(failures).toEqual([])
  })
})
