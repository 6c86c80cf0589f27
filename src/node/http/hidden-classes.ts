const retained: { exchange?: object } = {}

/**
 * Keeps the last exchange reachable, so that V8 retains its hidden classes. V8 fixes the size of a
 * class's objects from the hidden classes that are alive at its seventh instance. On a node with
 * little traffic at startup, garbage collection may have dropped them by then. All requests and
 * responses would then permanently use dictionary mode, which cuts throughput by a third.
 */
export function retainHiddenClasses(exchange: object): void {
  retained.exchange = exchange
}
