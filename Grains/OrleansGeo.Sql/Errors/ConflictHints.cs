using System.Globalization;

namespace OrleansGeo.Sql;

/// <summary>Adds a hint to the errors with 40001: the table, the other transaction as far as it is known, and what helps.</summary>
internal static class ConflictHints
{
    private static readonly string[] s_causes = [SqlFacts.Table, SqlFacts.Writer, SqlFacts.WriterNode];

    /// <summary>Adds the timestamp of the commit that has won, if it is known.</summary>
    public static GeoError WithWriter(GeoError error, HlcTimestamp? version) =>
        version > HlcTimestamp.Zero ? SqlErrors.With(error, SqlFacts.Writer, version.Value.ToString()) : error;

    /// <summary>Adds the table and the other transaction that an earlier conflict names.</summary>
    public static GeoError WithCause(GeoError error, GeoError? conflict) => s_causes.Aggregate(
        error, (all, name) => conflict?.Facts?.GetValueOrDefault(name) is { } value ? SqlErrors.With(all, name, value) : all);

    /// <summary>Returns other errors as they are.</summary>
    /// <param name="error">The error.</param>
    /// <param name="settings">The settings of the transaction.</param>
    public static GeoError AddTo(GeoError error, ImmutableSortedDictionary<string, string> settings)
    {
        if (SqlErrors.State(error) != SqlStates.SerializationFailure)
        {
            return error;
        }

        var hint = error.Facts?.GetValueOrDefault(SqlFacts.Table) is { } table
            ? $"{WriterOf(error)} has changed or locked rows of {table}. {AdviceFor(settings)}"
            : "Repeat the transaction.";
        return SqlErrors.With(error, SqlFacts.Hint, hint);
    }

    private static string WriterOf(GeoError error)
    {
        var place = error.Facts!.GetValueOrDefault(SqlFacts.WriterNode) is { } node ? $" on node {node}" : "";
        if (!HlcTimestamp.TryParse(error.Facts!.GetValueOrDefault(SqlFacts.Writer) ?? "", out var version))
        {
            return $"Another transaction{place}";
        }

        var time = DateTimeOffset.FromUnixTimeMilliseconds(version.WallMillis);
        return string.Create(CultureInfo.InvariantCulture, $"The transaction that committed at {time:yyyy-MM-dd HH:mm:ss.fff}+00{place}");
    }

    private static string AdviceFor(ImmutableSortedDictionary<string, string> settings)
    {
        if (SessionSettings.IsReadCommitted(settings))
        {
            return "Repeat the transaction.";
        }

        return SessionSettings.HasPostgresLevels(settings)
            ? $"Repeat the transaction, or use READ COMMITTED, the default with {SessionSettings.Levels} = postgresql."
            : "Repeat the transaction, or begin it with READ ONLY if it only reads. For connections that cannot repeat, "
                + $"ALTER DATABASE … SET {SessionSettings.Levels} = postgresql makes READ COMMITTED the default.";
    }
}
