// The forecast of `rota health`: what would happen if a node failed now.

import { abridge } from "./pager.js";
import { byId, fill, make } from "./parts.js";

/** @typedef {{risks: string[], checked: string[], unchecked: string[]}} Forecast */

const RISKS_MAX = 10;

/** @param {?Forecast} forecast Null if there is none, as for a user who may not read the whole configuration. */
export function showForecast(forecast) {
  const { risks, checked, unchecked } = forecast ?? { risks: [], checked: [], unchecked: [] };
  byId("forecast-part").hidden = checked.length + unchecked.length === 0;
  const lines = risks.slice(0, RISKS_MAX).map((risk) => make("li", "busy", risk));
  if (risks.length > RISKS_MAX) lines.push(make("li", "", `and ${risks.length - RISKS_MAX} more; see 'rota health'`));
  if (unchecked.length > 0) lines.push(make("li", "faint", `Not simulated yet: ${abridge(unchecked)}.`));
  fill(byId("forecast"), lines.length > 0 ? lines : [make("li", "", "The cluster would recover from the loss of any one node.")]);
}
