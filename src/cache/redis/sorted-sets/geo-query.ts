import type { Span } from '../../engine.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { decimalIn, integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import type { Area } from './geo-area.ts'
import { NO_UNIT, positionIn, unitIn } from './geo-argument.ts'
import type { Position } from './geo-position.ts'

/** What a request for places says, in any order. */
export type Query = {
  /** The centre, or the member that is there. */
  center?: Position | Span
  size?: Omit<Area, 'center'>
  /** The unit of the distances in the reply. */
  unitM: number
  order?: 'asc' | 'desc'
  count?: number
  /** The first ones that are found do as well as the nearest. */
  isAny?: boolean
  hasDistance?: boolean
  hasCell?: boolean
  hasPosition?: boolean
  /** Where the result goes. */
  target?: Span
  storesDistance?: boolean
}

/** Takes a circle or rectangle from the arguments from `at` on. Returns what is wrong with it. */
export function readSize(
  client: Client,
  query: Query,
  at: number,
  isRound: boolean,
): string | undefined {
  const [across, up] = [decimalIn(client.arg(at)), decimalIn(client.arg(isRound ? at : at + 1))]
  const unitM = unitIn(client.arg(isRound ? at + 1 : at + 2))
  if (across === undefined || up === undefined) {
    return `ERR need numeric ${isRound ? 'radius' : across === undefined ? 'width' : 'height'}`
  }
  if (across < 0 || up < 0) {
    return `ERR ${isRound ? 'radius' : 'height or width'} cannot be negative`
  }
  if (unitM === undefined) return NO_UNIT
  const part = isRound ? unitM : unitM / 2
  query.size = { acrossM: across * part, upM: up * part, isRound }
  query.unitM = unitM
  return undefined
}

type Option = {
  /** How many arguments it has. */
  readonly width: number
  /** Returns what is wrong with them. */
  take(query: Query, client: Client, at: number): string | undefined
}

type Options = Readonly<Record<string, Option>>

/** Takes the options from the argument `first` on. Returns what is wrong with them. */
export function readOptions(
  client: Client,
  query: Query,
  first: number,
  options: Options,
): string | undefined {
  for (let at = first; at < client.count; at++) {
    const name = textOf(client.arg(at)).toLowerCase()
    const option = Object.hasOwn(options, name) ? options[name] : undefined
    if (option === undefined || at + option.width >= client.count) return SYNTAX
    const fault = option.take(query, client, at + 1)
    if (fault !== undefined) return fault
    at += option.width
  }
  const isAlone = query.isAny && query.count === undefined
  return isAlone ? 'ERR the ANY argument requires COUNT argument' : undefined
}

/** One that says something by being there. */
function flag(part: Partial<Query>): Option {
  return {
    width: 0,
    take: (query) => {
      Object.assign(query, part)
      return undefined
    },
  }
}

function target(storesDistance: boolean): Option {
  return {
    width: 1,
    take: (query, client, at) => {
      Object.assign(query, { target: client.arg(at), storesDistance })
      return undefined
    },
  }
}

function size(width: number, isRound: boolean): Option {
  return {
    width,
    take: (query, client, at) =>
      query.size === undefined ? readSize(client, query, at, isRound) : SYNTAX,
  }
}

/** The options of all searches. */
export const OPTIONS: Options = {
  asc: flag({ order: 'asc' }),
  desc: flag({ order: 'desc' }),
  any: flag({ isAny: true }),
  withdist: flag({ hasDistance: true }),
  withhash: flag({ hasCell: true }),
  withcoord: flag({ hasPosition: true }),
  count: {
    width: 1,
    take: (query, client, at) => {
      const count = integerIn(client.arg(at))
      if (count === undefined) return NO_INTEGER
      if (count < 1) return 'ERR COUNT must be > 0'
      query.count = Number(count)
      return undefined
    },
  },
}

export const STORING_OPTIONS: Options = {
  ...OPTIONS,
  store: target(false),
  storedist: target(true),
}

/** With the centre and the size among them. */
export const AREA_OPTIONS: Options = {
  ...OPTIONS,
  byradius: size(2, true),
  bybox: size(3, false),
  frommember: {
    width: 1,
    take: (query, client, at) => {
      if (query.center !== undefined) return SYNTAX
      query.center = client.arg(at)
      return undefined
    },
  },
  fromlonlat: {
    width: 2,
    take: (query, client, at) => {
      if (query.center !== undefined) return SYNTAX
      const position = positionIn(client.arg(at), client.arg(at + 1))
      if (typeof position === 'string') return position
      query.center = position
      return undefined
    },
  },
}

export const STORING_AREA_OPTIONS: Options = {
  ...AREA_OPTIONS,
  storedist: flag({ storesDistance: true }),
}
