using System.Collections.Immutable;

namespace OrleansGeo.Sql.Reading;

/// <summary>The values that identify stored rows for a statement that writes. They have the exact key, which SQL may see rounded.</summary>
internal static class RowHandles
{
    public static SqlValue Of(ImmutableArray<Datum> key) =>
        SqlValue.Bytea(TableKeys.Row(tableId: 1, TableKeys.PrimaryIndex, key.AsSpan()).Array);

    public static ImmutableArray<Datum> KeyOf(SqlValue handle) => RowMapper.KeyOf(new(handle.AsBytes));
}
