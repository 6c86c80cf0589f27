const retained: { exchange?: object } = {}

/**
 * Keeps requests fast on a node that begins quietly. V8 sizes the objects of a class by the hidden
 * classes that are alive at its seventh instance. If a collection has dropped them by then, every
 * request and response is a dictionary for good, and the node serves a third less.
 */
export function retainHiddenClasses(exchange: object): void {
  retained.exchange = exchange
}
