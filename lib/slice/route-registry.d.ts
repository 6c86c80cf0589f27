import type { HttpRoutes, Route } from './route.js'

export declare class RouteRegistry implements HttpRoutes {
  constructor(publish: (routes: readonly Route[]) => Promise<void>)
  readonly routes: readonly Route[]
  readonly matcher: RouteMatcher
  register: HttpRoutes['register']
  unregister: HttpRoutes['unregister']
  begin(): Promise<void>
  repeat(): Promise<void>
}

type RouteMatcher = {
  answer(
    request: Request,
    failed: (cause: unknown, message: string) => void,
  ): Promise<Response> | undefined
  refuse(request: Request): Response
}
