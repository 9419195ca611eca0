using System.Globalization;
using System.Text;

namespace OrleansGeo.WebConsole;

/// <summary>A time without an answer, in seconds before now.</summary>
internal sealed record PulseGap(double From, double To)
{
    /// <summary>Its length in seconds.</summary>
    public double Length => From - To;
}

/// <summary>The requests of one kind from one region, drawn as ticks: a taller tick is a slower request, and a gap is an outage.</summary>
/// <param name="Ticks">The path of the ticks.</param>
/// <param name="Gaps">The gaps, oldest first. Gaps for different rows that overlap are one gap.</param>
/// <param name="TypicalMs">The usual duration of the slowest requests in the last seconds; null if none succeeded.</param>
/// <param name="HasRequests">False before the first request, when nothing is known yet.</param>
internal sealed record PulseLane(string Ticks, ImmutableArray<PulseGap> Gaps, double? TypicalMs, bool HasRequests)
{
    /// <summary>Whether requests have recently failed.</summary>
    public bool IsSilent => HasRequests && TypicalMs is null;

    private const double TickMsMax = 900;
    private static readonly TimeSpan s_recent = TimeSpan.FromSeconds(6);

    /// <summary>Draws a lane. The function returns the horizontal place for a number of seconds before now.</summary>
    public static PulseLane Of(PulseState pulse, PulseKind kind, string caller, double seconds, double baseline, Func<double, double> x)
    {
        var ticks = new StringBuilder();
        var gaps = new List<PulseGap>();
        var typical = new List<double>();
        var own = pulse.Requests.Where(request => request.Kind == kind && request.Caller == caller).ToList();
        foreach (var row in own.GroupBy(static request => request.Home, StringComparer.Ordinal))
        {
            double? last = null;
            foreach (var request in row.Where(static request => request.IsOk).OrderBy(static request => request.Ended))
            {
                var ended = (pulse.Now - request.Ended).TotalSeconds;
                AddGap(gaps, last, ended, seconds);
                last = ended;
                var begun = (pulse.Now - request.Begun).TotalSeconds;
                if (begun < seconds && request.Ms < TickMsMax)
                {
                    var height = 1.5 + Math.Min(14, request.Ms / 22);
                    ticks.Append(CultureInfo.InvariantCulture, $"M{x(begun):F1} {baseline:F0}v{-height:F1}");
                }
            }

            AddGap(gaps, last, 0, seconds);
            var recent = row.Where(request => request.IsOk && request.Ended > pulse.Now - s_recent)
                .Select(static request => request.Ms).Order().ToArray();
            if (recent.Length > 0)
            {
                typical.Add(recent[recent.Length / 2]);
            }
        }

        return new(ticks.ToString(), [.. Merge(gaps)], typical.Count == 0 ? null : typical.Max(), own.Count > 0);
    }

    private static void AddGap(List<PulseGap> gaps, double? last, double next, double seconds)
    {
        if (last is { } from && from - next > Outage.Noticeable.TotalSeconds && next < seconds)
        {
            gaps.Add(new(from, next));
        }
    }

    private static IEnumerable<PulseGap> Merge(List<PulseGap> gaps)
    {
        PulseGap? open = null;
        foreach (var gap in gaps.OrderByDescending(static gap => gap.From))
        {
            if (open is not null && gap.From < open.To)
            {
                yield return open;
                open = null;
            }

            open = open is null ? gap : new(open.From, Math.Min(open.To, gap.To));
        }

        if (open is not null)
        {
            yield return open;
        }
    }
}
