using System.Runtime.CompilerServices;

namespace OrleansGeo.Protocol;

/// <summary>
/// The stored form of tables and databases, which is generated from their declarations. This file has only what
/// makes equal definitions equal, and what a reader may rely on. See docs/adr/0056.
/// </summary>
[Descriptors(typeof(TableDescriptor), typeof(DatabaseSpec))]
internal static partial class DescriptorCodec
{
    public static void Write(CodecWriter writer, DatabaseSpec database) => WriteFields(writer, database);

    public static DatabaseSpec ReadDatabaseSpec(ref CodecReader reader) => ReadDatabaseSpecFields(ref reader);

    public static void Write(CodecWriter writer, TableDescriptor table) => WriteFields(writer, WithExpiryColumn(table));

    public static TableDescriptor ReadTableDescriptor(ref CodecReader reader)
    {
        // A table contains its earlier states.
        CodecException.ThrowIf(!RuntimeHelpers.TryEnsureSufficientExecutionStack(), "a table record has too many levels");
        var table = ReadTableDescriptorFields(ref reader);
        var isWhole = table.ColumnIds.Length == table.Spec.Columns.Length && table.IndexStates.Length == table.Spec.Indexes.Length
            && (table.Spec.Expiry?.Column is null || table.ExpiryPosition() >= 0);
        CodecException.ThrowIf(!isWhole, "the columns or indexes of a table record do not fit their ids");
        return table;
    }

    private static void Write(CodecWriter writer, ColumnSpec column) =>
        WriteFields(writer, column.Default is { IsNull: true } ? column with { Default = null } : column);

    private static ColumnSpec ReadColumnSpec(ref CodecReader reader) => ReadColumnSpecFields(ref reader);

    // The name of the column follows from its id, so no rename has to change it.
    private static TableDescriptor WithExpiryColumn(TableDescriptor table)
    {
        if (table.Spec.Expiry is not { Column: not null } expiry)
        {
            return table.StoredExpiryColumnId == 0 ? table : table with { StoredExpiryColumnId = 0 };
        }

        var position = table.ExpiryPosition();
        Invariant.Holds(position >= 0);
        return table with
        {
            Spec = table.Spec with { Expiry = expiry with { Column = table.Spec.Columns[position].Name } },
            StoredExpiryColumnId = table.ColumnIds[position],
        };
    }
}
