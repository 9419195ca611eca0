using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Converts the options of a sequence into the column of its counter, by the rules of init_params in PostgreSQL.</summary>
internal static class SequenceSpecs
{
    private const string CounterName = "value";

    /// <summary>Returns the column after a statement.</summary>
    /// <param name="options">The options of the statement.</param>
    /// <param name="before">Null for a new sequence object. The column of a new identity has no sequence yet.</param>
    /// <param name="offset">The place of errors.</param>
    public static ColumnSpec CounterOf(SequenceOptions options, ColumnSpec? before, int offset)
    {
        var formerType = before is null ? SqlType.BigInt : SequenceCounter.TypeOf(before);
        var type = options.Type is { } given ? SchemaExpressions.TypeOf(given) : formerType;
        var increment = options.Increment ?? before?.Sequence?.Increment ?? 1;
        var (highest, former) = (SequenceCounter.MaxOf(type), before?.Sequence is null ? null : SequenceCounter.LimitsOf(before));

        // A limit that was that of the former type follows the type.
        var formerHighest = options.Type is null ? default(long?) : SequenceCounter.MaxOf(formerType);
        var max = options.Max?.Value ?? (former is not null && former.Max == formerHighest ? highest
            : former is not null && options.Max is null ? former.Max
            : increment > 0 ? highest : -1);
        var min = options.Min?.Value ?? (former is not null && former.Min == ~formerHighest ? ~highest
            : former is not null && options.Min is null ? former.Min
            : increment < 0 ? ~highest : 1);
        var start = options.Start ?? before?.Sequence?.Start ?? (increment > 0 ? min : max);
        long? restart = options.Restart is null ? null : options.Restart.Value ?? start;
        var cache = options.Cache ?? before?.Sequence?.Cache ?? 1;
        var mistake = !type.IsInteger ? "sequence type must be smallint, integer, or bigint"
            : increment == 0 ? "INCREMENT must not be zero"
            : min < ~highest || max > highest || min >= max ? $"MINVALUE and MAXVALUE must be a range within the type {type.Name}"
            : start < min || start > max ? $"START value ({start}) must be between {min} and {max}"
            : restart < min || restart > max ? $"RESTART value ({restart}) must be between {min} and {max}"
            : cache < 1 ? $"CACHE ({cache}) must be greater than zero"
            : null;
        if (mistake is not null)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, mistake, offset);
        }

        if (cache > int.MaxValue)
        {
            throw SqlException.Unsupported($"a CACHE above {int.MaxValue}", offset);
        }

        return (before ?? new(CounterName, DatumType.Int64, Nullable: false)) with
        {
            SqlType = type.ToString(),
            Sequence = new(SequenceKind.ByDefault, start, increment, (int)cache),
            SequenceLimits = new(min, max, options.Cycles ?? former?.Cycles ?? false),
            SequenceRestart = restart,
        };
    }

    /// <summary>Does the same for an identity, whose column has the counter.</summary>
    public static ColumnSpec IdentityOf(SequenceOptions options, ColumnSpec before, SequenceKind kind, TableDraft table, int offset)
    {
        var counter = CounterOf(options, before, offset);
        var (sequence, limits) = (counter.Sequence!, counter.SequenceLimits!);
        var type = options.Type is { } given ? SchemaExpressions.TypeOf(given) : SequenceCounter.TypeOf(before);
        var column = before with
        {
            Sequence = sequence with { Kind = kind, Cache = options.Cache is null ? before.Sequence?.Cache : sequence.Cache },
            SequenceType = type == RowLayout.TypeOf(before).Sql ? null : type.Name,
            SequenceRestart = counter.SequenceRestart,
            IdentityLimits = null,
        };

        // Without a cycle, a sequence never returns behind its start. So a cluster of the previous version can do without that limit.
        var (usual, highest) = (SequenceCounter.LimitsOf(column), SequenceCounter.MaxOf(type));
        var needed = table.Catalog.Version >= ClusterVersion.Fourth ? limits
            : sequence.Increment > 0 ? limits with { Min = usual.Min } : limits with { Max = usual.Max };
        return needed == usual ? column : column with
        {
            IdentityLimits = new(
                limits.Min == ~highest ? long.MinValue : limits.Min, limits.Max == highest ? long.MaxValue : limits.Max, limits.Cycles),
        };
    }
}
