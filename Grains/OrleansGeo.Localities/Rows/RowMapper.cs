using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace OrleansGeo.Localities;

/// <summary>
/// Converts between the rows of users and the keys and values of ranges. Every error names the invalid column. Nothing here depends on the
/// node: two gateways convert a request to the same bytes, including generated values.
/// </summary>
internal static class RowMapper
{
    /// <summary>The code of the error for a null in a column that accepts none.</summary>
    public const string NullNotAllowed = RowViolation.NullCode;

    /// <summary>
    /// Converts a write, fills in defaults, and applies types and checks as far as the write alone allows. Returns null on success. The
    /// write must have the values of <see cref="RowDefaults"/> already.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="write">The write of the user.</param>
    /// <param name="requestId">The id of the request. Generated values are derived from it.</param>
    /// <param name="key">The row's key with defaults.</param>
    /// <param name="mapped">The write for the range.</param>
    public static GeoError? TryMap(
        TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, out ImmutableArray<Datum> key, out KeyWrite mapped) =>
        write.Kind == WriteKind.Upsert
            ? UpsertMapper.TryMap(table, write, requestId, out key, out mapped)
            : TryMapAs(write.Kind, table, write, requestId, out key, out mapped);

    /// <summary>Does the same, with the kind of the write for the range. Only that of an upsert differs from the user's kind.</summary>
    public static GeoError? TryMapAs(
        WriteKind kind, TableDescriptor table, RowWrite write, ReadOnlySpan<byte> requestId, out ImmutableArray<Datum> key,
        out KeyWrite mapped)
    {
        mapped = null!;
        var layout = RowLayout.Of(table);
        if ((CompleteKey(layout, write, requestId, out key) ?? layout.IndexRefusal) is { } badKey)
        {
            return badKey;
        }

        if (TryKey(table, key, out var rowKey) is { } tooLong)
        {
            return tooLong;
        }

        if (ByPosition(layout, kind, write, key, out var values, out var given) is { } badColumn)
        {
            return badColumn;
        }

        byte[] bytes;
        GeoError? error = null;
        switch (kind)
        {
            case WriteKind.Delete:
                bytes = [];
                break;
            case WriteKind.Merge:
                error = TryPatch(layout, write, values, given, out bytes);
                break;
            case WriteKind.Increment:
                error = TrySum(layout, values, given, out bytes);
                break;
            case WriteKind.Put or WriteKind.Insert:
                error = TryValue(layout, write, values, given, requestId, out bytes);
                break;
            default:
                return new(
                    GeoErrorKind.Invalid, "unknown-write", "a write must be a put, insert, upsert, merge, delete or increment", "kind");
        }

        mapped = new(kind, rowKey, bytes, write.Precondition);
        return error ?? RowLimit.Check(bytes.Length);
    }

    /// <summary>Does the same for a put or insert of a whole row. It has no use for names and defaults.</summary>
    /// <param name="layout">The table.</param>
    /// <param name="kind">A put or an insert.</param>
    /// <param name="row">The columns by position. They are values of their declared types, and are changed to their stored forms.</param>
    /// <param name="key">The row's key.</param>
    /// <param name="mapped">The write for the range.</param>
    public static GeoError? TryMapRow(RowLayout layout, WriteKind kind, Datum[] row, out ImmutableArray<Datum> key, out KeyWrite mapped)
    {
        var spelled = layout.KeyOf(row);
        (key, mapped) = (layout.AsStored(spelled), null!);
        if ((TryKey(layout.Table, key, out var rowKey) ?? layout.IndexRefusal) is { } badKey)
        {
            return badKey;
        }

        foreach (var position in layout.ValuePositions)
        {
            if (layout.IsComputedByMapper(position))
            {
                row[position] = Datum.Null;
                continue;
            }

            if (CheckValue(layout, position, row[position], layout.Column(position).Name) is { } badColumn)
            {
                return badColumn;
            }

            row[position] = layout.Types[position].InForm(DatumWidening.To(layout.Column(position).Type, row[position]));
        }

        for (var i = 0; i < key.Length; i++)
        {
            row[layout.KeyPositions[i]] = key[i];
        }

        var error = TryEncode(layout, spelled, row, out var bytes);
        mapped = new(kind, rowKey, bytes, Precondition.None);
        return error ?? RowLimit.Check(bytes.Length);
    }

    /// <summary>Returns the error for a null in a column that accepts none.</summary>
    public static GeoError NullError(TableDescriptor table, string column) =>
        ConstraintFacts.NullIn(table, column, NullNotAllowed, $"the column {column} must not be null");

    /// <summary>True if a write combines this value with the stored one, instead of replacing it.</summary>
    public static bool IsJsonPatch(RowWrite write, Datum value) =>
        write.Kind == WriteKind.Merge && value.Type == DatumType.Json && value.AsJson().AsSpan().TrimStart().StartsWith('{');

    /// <summary>Converts a key to its stored form. Returns null when the key is valid.</summary>
    public static GeoError? TryKey(TableDescriptor table, ImmutableArray<Datum> key, out Key rowKey)
    {
        rowKey = default;
        if (CheckKeyValues(table, key, key.Length == table.Spec.PrimaryKey.Length) is { } error)
        {
            return error;
        }

        rowKey = TableKeys.Row(table.Id, TableKeys.PrimaryIndex, RowLayout.Of(table).AsStored(key).AsSpan());
        return CheckSize(rowKey, "key");
    }

    /// <summary>Finds the bytes that all keys with these first values share. Returns null when the values are valid.</summary>
    public static GeoError? TryPrefix(TableDescriptor table, ImmutableArray<Datum> values, string field, out Key prefix)
    {
        prefix = default;
        if (CheckKeyValues(table, values, values.Length <= table.Spec.PrimaryKey.Length) is { } error)
        {
            return error with { Field = field };
        }

        var layout = RowLayout.Of(table);
        for (var i = 0; i < values.Length; i++)
        {
            if (layout.CheckBound(layout.KeyPositions[i], values[i], field) is { } invalid)
            {
                return invalid;
            }
        }

        var literals = values.Select((value, i) => layout.Types[layout.KeyPositions[i]].AsLiteral(value));
        prefix = TableKeys.Row(table.Id, TableKeys.PrimaryIndex, layout.AsStored([.. literals]).AsSpan());
        return CheckSize(prefix, field);
    }

    /// <summary>Returns the error for a stored key that is too large, or null.</summary>
    public static GeoError? CheckSize(Key key, string field) => key.Length > GeoLimits.KeyBytesMax
        ? new(GeoErrorKind.TooLarge, "key-too-large", $"the key has {key.Length} bytes; the limit is {GeoLimits.KeyBytesMax}", field)
        : null;

    /// <summary>Converts what was found at a key to a row for users; null when there is no row.</summary>
    public static VersionedRow? ToRow(TableDescriptor table, ImmutableArray<Datum> key, FoundValue found)
    {
        var layout = RowLayout.Of(table);
        key = layout.AsStored(key);
        return found.Value is { } value
            ? new(key, found.Version, layout.ToRow(layout.Decode(key.AsSpan(), found.Key, value))) { Stamp = RowStamp.Find(value) }
            : null;
    }

    /// <summary>Returns the key values of a stored key.</summary>
    public static ImmutableArray<Datum> KeyOf(Key key)
    {
        var decoded = TableKeys.TryDecodeRow(key.Span, out _, out _, out var values);
        Invariant.Holds(decoded);
        return ImmutableCollectionsMarshal.AsImmutableArray(values);
    }

    /// <summary>
    /// Returns a key below an end and above the keys of all rows before that end. No row key has so many 0xFF after the bytes of an end.
    /// </summary>
    public static Key LastBefore(Key end)
    {
        var bytes = end.Array;
        if (bytes[^1] == 0)
        {
            return new(bytes[..^1]);
        }

        var last = new byte[bytes.Length + 16];
        last.AsSpan().Fill(0xFF);
        bytes.CopyTo(last, 0);
        last[bytes.Length - 1]--;
        return new(last);
    }

    /// <summary>
    /// Returns a UUID in the form of version 4, derived from a request and a column, so that a retry creates the same row.
    /// </summary>
    public static Guid GeneratedUuid(ReadOnlySpan<byte> requestId, string column)
    {
        Span<byte> input = stackalloc byte[requestId.Length + Encoding.UTF8.GetByteCount(column)];
        requestId.CopyTo(input);
        Encoding.UTF8.GetBytes(column, input[requestId.Length..]);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input, hash);
        hash[6] = (byte)((hash[6] & 0x0F) | 0x40);
        hash[8] = (byte)((hash[8] & 0x3F) | 0x80);
        return new(hash[..16], bigEndian: true);
    }

    private static GeoError? CheckValue(RowLayout layout, int position, Datum value, string name)
    {
        if (value.IsNull ? !layout.AcceptsNull(position) : !layout.Accepts(position, value.Type))
        {
            return value.IsNull ? NullError(layout.Table, name) : WrongType(layout.Column(position), value);
        }

        return layout.CheckDeclared(position, value, name);
    }

    private static GeoError? CheckKeyValues(TableDescriptor table, ImmutableArray<Datum> key, bool lengthFits)
    {
        if (!lengthFits)
        {
            return new(
                GeoErrorKind.Unprocessable,
                "wrong-key-length",
                $"the key of {table.Spec.Name} has {table.Spec.PrimaryKey.Length} columns "
                + $"({string.Join(", ", table.Spec.PrimaryKey)}), not {key.Length}",
                "key");
        }

        var layout = RowLayout.Of(table);
        for (var i = 0; i < key.Length; i++)
        {
            var column = layout.Column(layout.KeyPositions[i]);
            if (key[i].Type != column.Type)
            {
                return key[i].IsNull
                    ? ConstraintFacts.NullIn(table, column.Name, "null-in-key", $"the key column {column.Name} has no value")
                    : WrongType(column, key[i]);
            }

            if (layout.CheckDeclared(layout.KeyPositions[i], key[i], column.Name) is { } undeclared)
            {
                return undeclared;
            }
        }

        return null;
    }

    private static GeoError? CompleteKey(RowLayout layout, RowWrite write, ReadOnlySpan<byte> requestId, out ImmutableArray<Datum> key)
    {
        key = layout.AsStored(write.Key);
        if (write.Kind != WriteKind.Insert || !key.Any(static value => value.IsNull) || key.Length != layout.KeyPositions.Length)
        {
            return null;
        }

        var completed = key.ToArray();
        for (var i = 0; i < completed.Length; i++)
        {
            var column = layout.Column(layout.KeyPositions[i]);
            if (completed[i].IsNull)
            {
                completed[i] = DefaultOf(layout, layout.KeyPositions[i], requestId);
            }

            if (completed[i].IsNull)
            {
                return ConstraintFacts.NullIn(
                    layout.Table, column.Name, "missing-column", $"the key column {column.Name} has no value and no default");
            }
        }

        key = ImmutableCollectionsMarshal.AsImmutableArray(completed);
        return null;
    }

    private static GeoError? ByPosition(
        RowLayout layout, WriteKind kind, RowWrite write, ImmutableArray<Datum> key, out Datum[] values, out bool[] given)
    {
        values = new Datum[layout.Table.Spec.Columns.Length];
        given = new bool[values.Length];
        foreach (var (name, value) in write.Values)
        {
            var position = layout.PositionOf(name);
            if (position < 0)
            {
                return new(GeoErrorKind.Unprocessable, "unknown-column", $"the table {layout.Table.Spec.Name} has no column {name}", name);
            }

            // A client may write back a row that it has read or exported.
            if (layout.IsComputedByMapper(position) && kind is WriteKind.Put or WriteKind.Insert or WriteKind.Merge)
            {
                continue;
            }

            var column = layout.Column(position);
            var widened = DatumWidening.To(column.Type, value);
            if (given[position] && !(layout.HasFormerNames(position) && widened == values[position]))
            {
                return GivenTwice(layout, position, name);
            }

            given[position] = true;
            values[position] = layout.Types[position].InForm(widened);
            var inKey = Array.IndexOf(layout.KeyPositions, position);
            if (inKey >= 0 && layout.Types[position].AsStored(value) != key[inKey])
            {
                return new(GeoErrorKind.Unprocessable, "key-mismatch", $"the key column {name} differs from the row's key", name);
            }

            if ((CheckValue(layout, position, value, name) ?? CheckNew(layout, write, position, value)) is { } refused)
            {
                return refused;
            }

            if (kind == WriteKind.Delete && inKey < 0)
            {
                return new(GeoErrorKind.Invalid, "delete-with-values", "a delete cannot have column values", name);
            }
        }

        for (var i = 0; i < key.Length; i++)
        {
            values[layout.KeyPositions[i]] = key[i];
            if (kind is WriteKind.Put or WriteKind.Insert && CheckNew(layout, write, layout.KeyPositions[i], key[i]) is { } refused)
            {
                return refused;
            }
        }

        return null;
    }

    private static GeoError? CheckNew(RowLayout layout, RowWrite write, int position, Datum value) =>
        write.HasCheckedValues ? null : layout.CheckNew(position, value);

    private static ColumnValue[] WithSpelledKey(RowLayout layout, ImmutableArray<Datum> key, ColumnValue[] stored)
    {
        var spelled = layout.SpelledKeyPositions
            .Select(position => new ColumnValue(layout.Table.ColumnIds[position], key[Array.IndexOf(layout.KeyPositions, position)]))
            .Where(static column => column.Value.IsChangedByKey);
        return [.. stored.Concat(spelled).OrderBy(static column => column.ColumnId)];
    }

    private static GeoError? TryValue(
        RowLayout layout, RowWrite write, Datum[] values, bool[] given, ReadOnlySpan<byte> requestId, out byte[] bytes)
    {
        bytes = [];
        foreach (var position in layout.ValuePositions)
        {
            var column = layout.Column(position);
            values[position] = given[position] ? values[position] : DefaultOf(layout, position, requestId);
            if (values[position].IsNull && !layout.IsGenerated(position)
                && (!layout.AcceptsNull(position) || (!given[position] && RowDefaults.IsGenerated(column))))
            {
                return ConstraintFacts.NullIn(
                    layout.Table, column.Name, "missing-column", $"the column {column.Name} has no value and no default");
            }
        }

        return TryEncode(layout, write.Key, values, out bytes);
    }

    private static GeoError? TryEncode(RowLayout layout, ImmutableArray<Datum> spelledKey, Datum[] values, out byte[] bytes)
    {
        bytes = [];
        if (!layout.Constraints.IsEmpty && layout.Constraints.FitRow(values, spelledKey) is { } violation)
        {
            return violation.ToError(layout.Table);
        }

        var stored = new ColumnValue[layout.ValuePositions.Length];
        for (var i = 0; i < stored.Length; i++)
        {
            var position = layout.ValuePositions[i];
            var value = values[position];
            stored[i] = new(layout.ValueIds[i], value, KeepsNull: value.IsNull && !layout.Missing(position).IsNull);
        }

        var keepsKey = layout.SpelledKeyPositions.Length > 0;
        bytes = RowCodec.Encode(keepsKey ? WithSpelledKey(layout, spelledKey, stored) : stored);
        return null;
    }

    private static GeoError? TryPatch(RowLayout layout, RowWrite write, Datum[] values, bool[] given, out byte[] bytes)
    {
        bytes = [];
        if (!layout.Constraints.IsEmpty && layout.Constraints.FitMerge(write, values) is { } violation)
        {
            return violation.ToError(layout.Table);
        }

        var patches = new List<ColumnPatch>(values.Length);
        for (var i = 0; i < layout.ValuePositions.Length; i++)
        {
            var position = layout.ValuePositions[i];
            if (!given[position])
            {
                continue;
            }

            var (value, missing) = (values[position], layout.Missing(position));
            var isMerge = IsJsonPatch(write, value);
            var action = isMerge ? PatchAction.MergeJson
                : !value.IsNull ? PatchAction.Set
                : missing.IsNull ? PatchAction.Clear : PatchAction.StoreNull;
            patches.Add(new(layout.ValueIds[i], action, value, isMerge ? missing : Datum.Null)
            {
                Form = isMerge ? layout.Types[position].Form : ValueForm.Canonical,
            });
        }

        bytes = RowPatch.Encode(CollectionsMarshal.AsSpan(patches));
        return null;
    }

    private static GeoError? TrySum(RowLayout layout, Datum[] values, bool[] given, out byte[] bytes)
    {
        bytes = [];
        var patches = new List<ColumnPatch>(values.Length);
        for (var position = 0; position < values.Length; position++)
        {
            if (!given[position])
            {
                continue;
            }

            var column = layout.Column(position);
            if (layout.IsGenerated(position))
            {
                return GeneratedColumns.CannotIncrement(layout.Table, column.Name);
            }

            if (!RowPatch.IsNumber(column.Type))
            {
                return new(
                    GeoErrorKind.Unprocessable, "not-a-number", $"the column {column.Name} holds no numbers to add to", column.Name);
            }

            var at = Array.IndexOf(layout.ValuePositions, position);
            if (at < 0)
            {
                return new(GeoErrorKind.Unprocessable, "key-column", $"the key column {column.Name} of a row never changes", column.Name);
            }

            if (values[position].IsNull)
            {
                return ConstraintFacts.NullIn(
                    layout.Table, column.Name, NullNotAllowed, $"null cannot be added to the column {column.Name}");
            }

            var missing = RowPatch.OrZero(layout.Missing(position), column.Type);
            patches.Add(layout.Constraints.Bound(position, new(layout.ValueIds[at], PatchAction.Add, values[position], missing)));
        }

        bytes = RowPatch.Encode(CollectionsMarshal.AsSpan(patches));
        return patches.Count > 0 ? null
            : new(GeoErrorKind.Invalid, "nothing-to-add", "an increment must have at least one column with the number to add", "values");
    }

    // A request that is repeated after a column was renamed must generate the same value.
    private static Datum DefaultOf(RowLayout layout, int position, ReadOnlySpan<byte> requestId) =>
        layout.Column(position).HasRandomUuid
            ? Datum.FromUuid(GeneratedUuid(requestId, layout.GeneratorNameOf(position)))
            : layout.Column(position).Default ?? Datum.Null;

    private static GeoError GivenTwice(RowLayout layout, int position, string name) => layout.HasFormerNames(position)
        ? new(
            GeoErrorKind.Unprocessable, "names-disagree",
            $"the column {layout.Column(position).Name} was renamed, and has different values under its names: send only one", name)
        : new(GeoErrorKind.Invalid, "duplicate-column", $"the column {name} is given twice", name);

    private static GeoError WrongType(ColumnSpec column, Datum value) => new(
        GeoErrorKind.Unprocessable,
        "wrong-type",
        $"the column {column.Name} holds {DatumText.Expected(column.Type)}, not a value of type {ColumnType.NameOf(value.Type)}",
        column.Name);
}
