using System.Runtime.InteropServices;
using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>The change of one column by a patch. The numbers are stored and never change.</summary>
internal enum PatchAction : byte
{
    /// <summary>Sets the column to the value.</summary>
    Set = 1,

    /// <summary>Sets the column to null.</summary>
    Clear = 2,

    /// <summary>Merges the value, a JSON object, into the JSON of the column (RFC 7396).</summary>
    MergeJson = 3,

    /// <summary>Adds the value to the number in the column.</summary>
    Add = 4,

    /// <summary>
    /// Sets the column to null, and stores the null. Otherwise the column would have the default with which it was added.
    /// </summary>
    StoreNull = 5,
}

/// <summary>The change of one column.</summary>
/// <param name="ColumnId">The column.</param>
/// <param name="Action">The kind of change.</param>
/// <param name="Value">The value to set, merge or add.</param>
/// <param name="Missing">The column's value in a row that does not store it, for <see cref="PatchAction.Add"/> (zero instead of null) and
/// <see cref="PatchAction.MergeJson"/>. Null for all other actions.</param>
internal readonly record struct ColumnPatch(int ColumnId, PatchAction Action, Datum Value, Datum Missing = default)
{
    /// <summary>The bound of the sum of <see cref="PatchAction.Add"/>, from <see cref="SumBounds"/>; null if it has none.</summary>
    public Datum SumMax { get; init; }

    /// <summary>Whether the sum of <see cref="PatchAction.Add"/> may be a long decimal, because its column has a declared type.</summary>
    public bool AllowsLongSum { get; init; }

    /// <summary>The form of the result of <see cref="PatchAction.MergeJson"/>.</summary>
    public ValueForm Form { get; init; }
}

/// <summary>
/// Changes to some columns of a row as bytes, by ascending column id. The range applies them to the bytes of the row, so it needs no
/// schema. Columns that are not in the patch keep their values, including columns that a newer schema added.
/// </summary>
internal static class RowPatch
{
    private const byte Version = 1;

    // Adds StoreNull, and the value to merge with if the row has none. Written only when one of them is needed.
    private const byte WithAddedDefaults = 2;

    // Adds the bounds of sums. Only declared types have them, and these need a cluster whose nodes all read this version.
    private const byte WithBounds = 3;

    // Adds whether a sum may be a long decimal. It needs a declared type too.
    private const byte WithLongSums = 4;

    // Adds the form of merged JSON.
    private const byte WithForms = 5;

    /// <summary>Encodes a patch. The column ids must be strictly ascending.</summary>
    public static byte[] Encode(ReadOnlySpan<ColumnPatch> columns)
    {
        var version = Version;
        foreach (var column in columns)
        {
            version = Math.Max(version, VersionOf(column));
        }

        var output = new CodecWriter(64);
        output.WriteByte(version);
        output.WriteUInt64((ulong)columns.Length);
        var previous = -1;
        foreach (var column in columns)
        {
            var (id, action, value, missing) = column;
            Invariant.Holds(id > previous);
            previous = id;
            output.WriteInt32(id);
            output.WriteByte((byte)action);
            if (action is not (PatchAction.Clear or PatchAction.StoreNull))
            {
                RowCodec.WriteValue(output, value);
            }

            if (action == PatchAction.Add)
            {
                Invariant.Holds(IsNumber(value.Type) && missing.Type == value.Type);
                RowCodec.WriteValue(output, missing);
                if (version >= WithBounds)
                {
                    output.WriteDatum(column.SumMax);
                }

                if (version >= WithLongSums)
                {
                    output.WriteBool(column.AllowsLongSum);
                }
            }
            else if (action == PatchAction.MergeJson && version >= WithAddedDefaults)
            {
                output.WriteDatum(missing);
                if (version >= WithForms)
                {
                    output.WriteByte((byte)column.Form);
                }
            }
        }

        return output.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote; else <see cref="CodecException"/>.</summary>
    public static ColumnPatch[] Decode(ReadOnlySpan<byte> patch)
    {
        var input = new CodecReader(patch);
        var version = input.ReadVersion("a row patch", WithForms);
        var columns = new ColumnPatch[input.ReadCount()];
        var previous = -1;
        for (var i = 0; i < columns.Length; i++)
        {
            var id = input.ReadInt32();
            var action = (PatchAction)input.ReadByte();
            if (id <= previous || action < PatchAction.Set || action > (version == Version ? PatchAction.Add : PatchAction.StoreNull))
            {
                throw new CodecException("a row patch has its columns out of order, or an unknown action");
            }

            var value = action is PatchAction.Clear or PatchAction.StoreNull ? Datum.Null : RowCodec.ReadValue(ref input);
            var hasMissing = action == PatchAction.Add || (action == PatchAction.MergeJson && version > Version && input.ReadBool());
            var missing = hasMissing ? RowCodec.ReadValue(ref input) : Datum.Null;
            if (action == PatchAction.MergeJson && (value.Type != DatumType.Json || (hasMissing && missing.Type != DatumType.Json)))
            {
                throw new CodecException("a row patch merges a value that is not JSON");
            }

            if (action == PatchAction.Add && (!IsNumber(value.Type) || missing.Type != value.Type))
            {
                throw new CodecException("a row patch adds a value that is not a number");
            }

            var hasBound = action == PatchAction.Add && version >= WithBounds && input.ReadBool();
            columns[i] = new(id, action, value, missing)
            {
                SumMax = hasBound ? RowCodec.ReadValue(ref input) : Datum.Null,
                AllowsLongSum = action == PatchAction.Add && version >= WithLongSums && input.ReadBool(),
                Form = action == PatchAction.MergeJson && version >= WithForms ? input.ReadEnum<ValueForm>("form") : ValueForm.Canonical,
            };
            previous = id;
        }

        input.ExpectEnd("a row patch");
        return columns;
    }

    /// <summary>
    /// Computes the bytes of the row after the patch; false when a sum does not fit its column's type. Every node gets the same result.
    /// Throws <see cref="CodecException"/> for bytes that are not a row or a patch.
    /// </summary>
    public static bool TryApply(ReadOnlySpan<byte> row, ReadOnlySpan<byte> patch, out byte[] result)
    {
        result = [];
        var old = RowStamp.Remove(RowCodec.Decode(row));
        var changes = Decode(patch);
        var merged = new List<ColumnValue>(old.Length + changes.Length);
        var at = 0;
        foreach (var change in changes)
        {
            while (at < old.Length && old[at].ColumnId < change.ColumnId)
            {
                merged.Add(old[at++]);
            }

            // A stored null is null. A column that is not stored has the value in `Missing`.
            var isStored = at < old.Length && old[at].ColumnId == change.ColumnId;
            var before = isStored ? old[at++].Value : change.Missing;
            if (!TryChange(change, before, out var after))
            {
                return false;
            }

            merged.Add(new(change.ColumnId, after, KeepsNull: change.Action == PatchAction.StoreNull));
        }

        merged.AddRange(old.AsSpan(at));
        result = RowCodec.Encode(CollectionsMarshal.AsSpan(merged));
        return true;
    }

    /// <summary>True for types whose values can be added.</summary>
    public static bool IsNumber(DatumType type) => ColumnType.Find(type) is { IsNumber: true };

    /// <summary>Returns the number, or zero of its type if it is null.</summary>
    public static Datum OrZero(Datum number, DatumType type) => !number.IsNull ? number : type switch
    {
        DatumType.Int64 => Datum.FromInt64(0),
        DatumType.Float64 => Datum.FromFloat64(0),
        _ => Datum.FromDecimal(0),
    };

    /// <summary>Adds two numbers of one type; false when the sum does not fit that type. A decimal loses only trailing zeros.</summary>
    public static bool TryAdd(Datum a, Datum b, out Datum sum, bool allowsLong = false)
    {
        sum = a.Type switch
        {
            DatumType.Int64 => (Int128)a.AsInt64() + b.AsInt64() is var all && all == (long)all ? Datum.FromInt64((long)all) : default,
            DatumType.Float64 => Datum.FromAnyFloat64(a.AsFloat64() + b.AsFloat64()),
            _ => StoredScalars.DecimalOf(NumericArithmetic.Add(StoredScalars.NumericOf(a), StoredScalars.NumericOf(b)).ToValue())
                ?.WithoutScaledForm() ?? default,
        };
        return sum.IsNonFiniteNumber ? a.IsNonFiniteNumber || b.IsNonFiniteNumber : !sum.IsNull && (allowsLong || !sum.IsLongDecimal);
    }

    private static byte VersionOf(ColumnPatch column) => column switch
    {
        { Form: not ValueForm.Canonical } => WithForms,
        { AllowsLongSum: true } => WithLongSums,
        { SumMax.IsNull: false } => WithBounds,
        { Action: PatchAction.StoreNull } or { Action: PatchAction.MergeJson, Missing.IsNull: false } => WithAddedDefaults,
        _ => Version,
    };

    private static bool TryChange(ColumnPatch change, Datum before, out Datum after)
    {
        switch (change.Action)
        {
            case PatchAction.Set:
                after = change.Value;
                return true;
            case PatchAction.Clear or PatchAction.StoreNull:
                after = Datum.Null;
                return true;
            case PatchAction.MergeJson:
                var target = before.Type == DatumType.Json ? before.AsJson() : "null";
                after = Datum.FromJson(JsonMerge.Apply(target, change.Value.AsJson(), change.Form));
                return true;
            default:
                var number = DatumWidening.To(change.Value.Type, OrZero(before, change.Value.Type));
                var summand = DatumWidening.To(number.Type, change.Value);
                if (number.Type != summand.Type)
                {
                    throw new CodecException("a row patch adds to a column of another type");
                }

                return TryAdd(number, summand, out after, change.AllowsLongSum) && SumBounds.Holds(after, change.SumMax);
        }
    }
}
