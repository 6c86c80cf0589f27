import { defineBlueprintMethod, type HttpRouting, type Method, type Schema } from 'aether/slice'
import type { Route, RouteTraffic } from '../../slice/route-table/index.ts'
import { summaryOf } from './traffic-method.ts'

type RouterState = {
  readonly routes: () => readonly Route[]
  readonly traffic: () => readonly RouteTraffic[]
}

/**
 * Schema for methods without input. It is hand-written, since the router loads no schema library.
 */
const NoInput: Schema = {
  '~standard': {
    version: 1,
    vendor: 'aether',
    validate: (value) =>
      JSON.stringify(value ?? {}) === '{}'
        ? { value }
        : { issues: [{ message: 'the method takes no input' }] },
  },
}

/** Defines the methods that applications call under the name `http-routing`. */
export function blueprintMethods(
  router: RouterState,
): Record<keyof HttpRouting['methods'], Method> {
  return {
    routes: defineListMethod(router.routes, describeRoute),
    traffic: defineListMethod(router.traffic, summaryOf),
  }
}

/** Defines a method that lists only the items that belong to the calling blueprint. */
function defineListMethod<Item extends { readonly blueprint: string }>(
  all: () => readonly Item[],
  describe: (item: Item) => object,
): Method {
  return defineBlueprintMethod(
    NoInput,
    (_, call) =>
      all()
        .filter(({ blueprint }) => blueprint === call.blueprint)
        .map(describe),
    { idempotent: true },
  )
}

function describeRoute({ method, host, path, slice, targets, canary }: Route): object {
  const all = [...targets, ...(canary?.targets ?? [])]
  const leaving = all.filter((target) => 'isLeaving' in target && target.isLeaving)
  return { method, host, path, slice, instances: all.length - leaving.length }
}
