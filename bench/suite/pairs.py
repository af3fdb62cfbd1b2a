"""Measures Crema and a reference alternately, so that noise on the machine affects both. A round is one run of each."""


def measure_in_turn(bench, name, *sides):
    """Returns one tuple of results per round: usually (reference's Load, crema's Load). Each side is called with the round's number and
    duration in seconds. Round 0 is a warm-up."""
    rounds = []
    for n in range(bench.rounds + 1):
        seconds = bench.seconds if n > 0 else bench.warm_up_s
        measured = tuple(side(n, seconds) for side in sides)
        if n > 0:
            rounds.append(measured)
        bench.progress(f"{name}: " + ("warmed up" if n == 0 else f"round {n} of {bench.rounds}"))
    return rounds


def ratios(pairs):
    return [own.per_second / other.per_second for other, own in pairs]
