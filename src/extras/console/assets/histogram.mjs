// Loads the histogram of a topic. Dragging over its bars, or a click on one, sets the times of the search.

/** @param {SVGSVGElement} picture */
function letDrag(picture) {
  const bars = [...picture.querySelectorAll("g")];
  let start = -1;

  /** @param {PointerEvent} event */
  const placeOf = ({ clientX }) => {
    const { left, width } = picture.getBoundingClientRect();
    return Math.min(Math.max(Math.floor(((clientX - left) / width) * bars.length), 0), bars.length - 1);
  };

  /** @param {PointerEvent} event */
  const mark = (event) => {
    const end = placeOf(event);
    const chosen = start < 0 ? [] : bars.slice(Math.min(start, end), Math.max(start, end) + 1);
    bars.forEach((bar) => bar.classList.toggle("chosen", chosen.includes(bar)));
    return chosen;
  };

  picture.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    start = placeOf(event);
    picture.setPointerCapture(event.pointerId);
    mark(event);
  });
  picture.addEventListener("pointermove", mark);
  picture.addEventListener("pointercancel", (event) => {
    start = -1;
    mark(event);
  });
  picture.addEventListener("pointerup", (event) => {
    const chosen = mark(event);
    start = -1;
    if (chosen.length === 0) return;
    const url = new URL(location.href);
    url.searchParams.set("from", new Date(Number(chosen[0].dataset.from)).toISOString());
    url.searchParams.set("until", new Date(Number(chosen.at(-1)?.dataset.until)).toISOString());
    location.assign(url);
  });
}

/** @param {HTMLElement} place */
export async function showHistogram(place) {
  const response = await fetch(place.dataset.source ?? "").catch(() => null);
  if (!response?.ok) {
    Object.assign(place, { className: "hint", textContent: "There is no histogram, because the offsets of some partitions are unavailable." });
    return;
  }
  // The server's templates have made it.
  place.innerHTML = await response.text();
  const picture = place.querySelector("svg");
  place.hidden = !picture;
  if (picture) letDrag(picture);
}
