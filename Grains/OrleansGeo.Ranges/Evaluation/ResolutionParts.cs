using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Divides a command that resolves many intents, or many bytes of them. To apply it as one entry would hold a node for long.
/// <para>
/// A new leader may commit only the first entries. So the first one stores every decided record, and only the last one removes records.
/// Each state in between is that of a decided transaction whose intents are partly resolved, as it is usual over several ranges.
/// </para>
/// </summary>
internal static class ResolutionParts
{
    /// <summary>Test builds only: all intents of a range become versions in one entry.</summary>
    public const string BugResolvesWhole = "transactions.resolves-whole";

    /// <summary>The most intents that one entry resolves.</summary>
    public const int PartKeys = 512;

    /// <summary>Returns the entries of a command.</summary>
    /// <param name="command">The command, without new intents.</param>
    /// <param name="decided">The records that it decides, also those that it removes at once.</param>
    /// <param name="data">The range.</param>
    public static NextStep.Propose Of(TransactCommand command, IEnumerable<TransactionRecord> decided, RangeData data)
    {
        var (parts, bytes) = (new List<TransactCommand> { new() }, 0L);
        foreach (var resolution in command.Resolutions)
        {
            var size = resolution.Commit is null ? 0 : data.Intents.Find(resolution.Key, resolution.Id)?.Value?.Length ?? 0;
            if (parts[^1].Resolutions.Count == PartKeys || (bytes > 0 && bytes + size > data.Rows.Limits.TransactionPartBytes))
            {
                parts.Add(new());
                bytes = 0;
            }

            parts[^1].Resolutions.Add(resolution);
            bytes += size;
        }

        if (parts.Count == 1 || PlantedBug.Is(BugResolvesWhole))
        {
            return new(command.Encode(data.Rows.Scratch));
        }

        parts[0].Records.AddRange(decided.Select(static record => new RecordChange(record.Tag.Anchor, record.Tag.Id, record)));
        parts[0].Requests.AddRange(command.Requests);
        parts[^1].Records.AddRange(command.Records.Where(static change => change.Record is null));
        return new(parts[0].Encode(data.Rows.Scratch)) { Further = [.. parts.Skip(1).Select(part => part.Encode(data.Rows.Scratch))] };
    }
}
