using System.Text.Unicode;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>
/// Turns the messages about one table into changes. The table may have had other columns at that time, by a change of the schema that was
/// undone since. So it finds the columns by their names.
/// </summary>
internal sealed class ChangeDecoder
{
    private readonly SourceTable _table;
    private readonly bool _fits;

    // For each column of a message, its position among the stored columns; -1 if it is not moved.
    private readonly int[] _positions;
    private bool _hasInvalidValue;

    public ChangeDecoder(SourceTable table, RelationMessage relation)
    {
        _table = table;
        _positions = [.. relation.Columns.Select(column => table.Stored.IndexOf(column.ColumnName, StringComparer.Ordinal))];
        var identity = relation.Columns.Where(static column => column.Flags.HasFlag(RelationMessage.Column.ColumnFlags.PartOfKey));
        _fits = _positions.Count(static position => position >= 0) == table.Stored.Length
            && !table.Naming.Except(identity.Select(static column => column.ColumnName), StringComparer.Ordinal).Any();
    }

    public SourceTable Table => _table;

    /// <summary>Reads the rows of a message.</summary>
    /// <param name="old">The old row or its key; null for an insert, and for an update that keeps the key.</param>
    /// <param name="next">The new row; null for a deletion.</param>
    /// <param name="isUpdate">True for an update.</param>
    /// <param name="cancellation">Ends the reading.</param>
    public async ValueTask<Change> ReadAsync(ReplicationTuple? old, ReplicationTuple? next, bool isUpdate, CancellationToken cancellation)
    {
        _hasInvalidValue = false;
        var before = await ReadAsync(old, cancellation);
        var after = await ReadAsync(next, cancellation);
        if (!_fits)
        {
            return new Change.Unusable(_table, "was changed while it had other columns or another key");
        }

        if (before is not null && after is not null)
        {
            Change.Fill(after, before);
        }

        return _hasInvalidValue
            ? new Change.Unusable(_table, $"had bytes that are not UTF-8 in the row {CopyLine.Show(_table, after ?? before!)}")
            : new Change.Row(_table, isUpdate ? before ?? after : before, after);
    }

    private async ValueTask<string?[]?> ReadAsync(ReplicationTuple? tuple, CancellationToken cancellation)
    {
        if (tuple is null)
        {
            return null;
        }

        var (values, column) = (new string?[_table.Stored.Length], 0);
        await foreach (var value in tuple.WithCancellation(cancellation))
        {
            if (_positions[column++] is >= 0 and var position && !value.IsDBNull)
            {
                values[position] = await ReadAsync(value, cancellation);
            }
        }

        return values;
    }

    private async ValueTask<string> ReadAsync(ReplicationValue value, CancellationToken cancellation)
    {
        if (value.IsUnchangedToastedValue)
        {
            return Change.Unchanged;
        }

        var bytes = new byte[value.Length];
        await using var stream = value.GetStream();
        await stream.ReadExactlyAsync(bytes, cancellation);
        _hasInvalidValue |= !Utf8.IsValid(bytes);
        return CopyLine.Encoding.GetString(bytes);
    }
}
