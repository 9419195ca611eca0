using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Keeps the keys of a transaction in their <see cref="Domicile"/>. Its record would name all of them, and each intent names the anchor.
/// The key of an index entry contains values of its row.
/// </summary>
internal static class ConcealedKeys
{
    /// <summary>Test builds only: a transaction record names keys that must stay in other regions.</summary>
    public const string BugListsAll = "domicile.record-lists-all";

    /// <summary>Test builds only: the spans of a very large commit begin and end with its keys, wherever these must stay.</summary>
    public const string BugCoversExactly = "domicile.spans-have-keys";

    /// <summary>Returns the list of the record beside the first key; see <see cref="TransactionRecord.Keys"/>.</summary>
    public static ImmutableArray<Key> List(GatewayServices core, WritePlan plan)
    {
        HashSet<long>? concealed = null;
        foreach (var key in plan.KeysOfPartitions)
        {
            if (MustConceal(core, key, plan.Keys[0]))
            {
                (concealed ??= []).Add(TableKeys.TableOf(key.Span));
            }
        }

        if (concealed is null)
        {
            return plan.Keys;
        }

        var keys = plan.Keys.ToLookup(key => concealed.Contains(TableKeys.TableOf(key.Span)));
        return [.. keys[false], .. Count(keys[true].Select(key => SpanAround(core, key))).Select(static span => span.Encode())];
    }

    /// <summary>Returns a span around keys of one range that may be stored beside an anchor.</summary>
    public static KeySpan Cover(GatewayServices core, RangeDescriptor range, ImmutableArray<Key> keys, Key anchor) =>
        MustConceal(core, keys[0], anchor) && !PlantedBug.Is(BugCoversExactly) ? range.Span : new(keys.Min(), keys.Max().Successor);

    /// <summary>Returns a span around a key that tells nothing about it: its bounds are those of ranges.</summary>
    public static KeySpan SpanAround(GatewayServices core, Key key) =>
        core.Router.Find(core.View, key)?.Span ?? TableKeys.Span(TableKeys.TableOf(key.Span));

    /// <summary>Counts the spans around some keys. Spans that overlap are joined: a node may know a range from before its split.</summary>
    public static List<CountedSpan> Count(IEnumerable<KeySpan> spans)
    {
        var counted = new List<CountedSpan>();
        foreach (var span in spans.OrderBy(static span => span.Start))
        {
            if (counted is [.., var last] && span.Start < last.Span.End)
            {
                counted[^1] = new(span.End > last.Span.End ? last.Span with { End = span.End } : last.Span, last.Intents + 1);
            }
            else
            {
                counted.Add(new(span, 1));
            }
        }

        return counted;
    }

    private static bool MustConceal(GatewayServices core, Key key, Key anchor) =>
        !Domicile.MayBeStoredBeside(core, key, anchor) && !PlantedBug.Is(BugListsAll);
}
