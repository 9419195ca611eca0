namespace OrleansGeo.Sql.Execution;

/// <summary>Compares rows by their representations, so 1.0 differs from 1.00. A subquery can tell these apart.</summary>
internal sealed class IdenticalRows : IEqualityComparer<SqlValue[]>
{
    public static IdenticalRows Comparer { get; } = new();

    public bool Equals(SqlValue[]? x, SqlValue[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(SqlValue[] obj) => obj.Aggregate(0, HashCode.Combine);
}
