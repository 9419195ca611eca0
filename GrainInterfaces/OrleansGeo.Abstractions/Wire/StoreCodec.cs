using OrleansGeo.Sql;

namespace OrleansGeo.Wire;

/// <summary>
/// Encodes the public model, for calls between processes and for stored operations. Most methods are generated from
/// <see cref="EncodedAttribute"/>; this file has the irregular formats. Equal values have equal bytes, so a hash of them tells a repeated
/// request from another one. Reading throws <see cref="CodecException"/> for data that is invalid, or from a newer build.
/// </summary>
[Codec]
internal static partial class StoreCodec
{
    /// <summary>The version of the fields in requests that the first format cannot hold.</summary>
    public const byte NewerFields = 2;

    // Set in the operator of a comparison that is followed by a path. Older builds refuse it as an unknown operator.
    private const byte HasPath = 0x80;

    // Protects the stack. It is above the limit of conditions, so that a caller who exceeds that limit gets the error that names it.
    private const int ConditionDepthMax = 4 * ScanCondition.DepthMax;

    // A flag in the state of an operation: a loss report follows.
    private const byte WithLosses = 0x80;

    // A flag in the state of an operation: the progress of a job follows. The name of its index is empty if it concerns none.
    private const byte WithProgress = 0x40;

    // The flag before a connection that is followed by its current values. Older builds refuse it.
    private const byte WithCurrentValues = 2;
    private const byte WithAdvisoryClaim = 7;

    // The flags of further properties, in this order. One of the other forms of a connection follows. Older builds refuse them.
    private const byte WithMicros = 8;
    private const byte WithWrites = 9;
    private const byte WithArgumentTypes = 10;

    private const byte ByRow = 2;
    private const byte GlobalEverywhere = 3;
    private const byte GlobalExcept = 4;
    private const byte ByRowFollowing = 5;

    // The first version of the fields in answers whose readers know ByRowFollowing.
    private const byte WithFollowing = 4;

    public static void WriteResult<T>(CodecWriter writer, GeoResult<T> result, ItemWriter<T> write)
        where T : class
    {
        writer.WriteBool(result.IsOk);
        if (result.IsOk)
        {
            write(writer, result.Value);
        }
        else
        {
            Write(writer, result.Error);
        }

        Write(writer, result.Meta);
    }

    public static GeoResult<T> ReadResult<T>(ref CodecReader reader, ItemReader<T> read)
        where T : class =>
        reader.ReadBool()
            ? new(read(ref reader), null, ReadResponseMeta(ref reader))
            : new(null, ReadGeoError(ref reader), ReadResponseMeta(ref reader));

    public static void Write(CodecWriter writer, GeoResult<WriteResult> result) => WriteResult(writer, result, Write);

    public static GeoResult<WriteResult> ReadGeoResult(ref CodecReader reader) => ReadResult(ref reader, ReadWriteResult);

    public static void Write(CodecWriter writer, GeoErrorKind kind) => writer.WriteByte((byte)kind);

    public static GeoErrorKind ReadGeoErrorKind(ref CodecReader reader)
    {
        var kind = (GeoErrorKind)reader.ReadByte();
        if (!Enum.IsDefined(kind))
        {
            throw new CodecException($"this build does not know the error kind {kind}");
        }

        return kind;
    }

    public static void Write(CodecWriter writer, ImmutableSortedDictionary<string, string> texts) =>
        writer.WriteList<KeyValuePair<string, string>>(texts, static (writer, pair) =>
        {
            writer.WriteString(pair.Key);
            writer.WriteString(pair.Value);
        });

    public static ImmutableSortedDictionary<string, string> ReadImmutableSortedDictionary(ref CodecReader reader) =>
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal)
            .SetItems(reader.ReadList(static (ref reader) => KeyValuePair.Create(reader.ReadString(), reader.ReadString())));

    public static void Write(CodecWriter writer, Row row) => writer.WriteList(row.Values, static (writer, value) =>
    {
        writer.WriteString(value.Key);

        // Released clients cannot read these zeros, and a decimal of C# has no room for them.
        writer.WriteDatum(value.Value.ExtraZeros > 0 ? value.Value.WithoutScaledForm() : value.Value);
    });

    public static Row ReadRow(ref CodecReader reader) =>
        new(reader.ReadList(static (ref reader) => KeyValuePair.Create(reader.ReadString(), reader.ReadDatum())));

    public static void Write(CodecWriter writer, ScanCondition condition)
    {
        writer.WriteString(condition.Column);
        writer.WriteByte((byte)((byte)condition.Operator | (condition.Path.IsEmpty ? 0 : HasPath)));
        if (condition.IsGroup)
        {
            writer.WriteList(condition.Operands, Write);
            return;
        }

        writer.WriteDatum(condition.Literal);
        if (!condition.Path.IsEmpty)
        {
            writer.WriteStrings(condition.Path);
        }
    }

    public static ScanCondition ReadScanCondition(ref CodecReader reader) => ReadCondition(ref reader, 0);

    // Only the last field of a request can have this format. An older node refuses the byte, instead of ignoring what it asks for.
    public static void WriteTrailingFlag(CodecWriter writer, bool isSet)
    {
        if (isSet)
        {
            writer.WriteBool(true);
        }
    }

    public static bool ReadTrailingFlag(ref CodecReader reader)
    {
        var isPresent = reader.Remaining > 0;
        CodecException.ThrowIf(isPresent && !reader.ReadBool(), "a request has a stray byte");
        return isPresent;
    }

    public static void WriteLastTableChange(CodecWriter writer, TableChange change) =>
        WriteLast(writer, change, Write, change.AddColumns.Any(SqlFields.HasSqlFields));

    public static TableChange ReadLastTableChange(ref CodecReader reader) => ReadLast(ref reader, ReadTableChange);

    public static void WriteLastIndexWork(CodecWriter writer, IndexWork work) =>
        WriteLast(writer, work, Write, work is IndexWork.Add add && add.Index.HasSqlFields());

    public static IndexWork ReadLastIndexWork(ref CodecReader reader) => ReadLast(ref reader, ReadIndexWork);

    public static void WriteOptionalConnection(CodecWriter writer, SqlConnection? connection)
    {
        if (connection is { NowMicros: not 0 })
        {
            writer.WriteByte(WithMicros);
            writer.WriteInt32(connection.NowMicros);
        }

        if (connection is { MayWrite: true })
        {
            writer.WriteByte(WithWrites);
        }

        if (connection is { ArgumentTypes: [_, ..] types })
        {
            writer.WriteByte(WithArgumentTypes);
            writer.WriteList(types, static (writer, oid) => writer.WriteInt32(oid));
        }

        if (connection?.Advisory is { } claim)
        {
            writer.WriteByte(WithAdvisoryClaim);
            Write(writer, connection);
            writer.WriteOptional(connection.CurrentValues, Write);
            Write(writer, claim);
            return;
        }

        if (connection?.CurrentValues is not { } values)
        {
            writer.WriteOptional(connection, Write);
            return;
        }

        writer.WriteByte(WithCurrentValues);
        Write(writer, connection);
        Write(writer, values);
    }

    public static SqlConnection? ReadOptionalConnection(ref CodecReader reader)
    {
        var form = reader.ReadByte();
        (var micros, form) = form == WithMicros ? (reader.ReadInt32(), reader.ReadByte()) : (0, form);
        (var mayWrite, form) = form == WithWrites ? (true, reader.ReadByte()) : (false, form);
        (var types, form) = form == WithArgumentTypes ? (reader.ReadList(static (ref reader) => reader.ReadInt32()), reader.ReadByte())
            : (ImmutableArray<int>.Empty, form);
        return ReadConnectionOfForm(ref reader, form) is { } connection
            ? connection with { NowMicros = micros, MayWrite = mayWrite, ArgumentTypes = types }
            : null;
    }

    private static SqlConnection? ReadConnectionOfForm(ref CodecReader reader, byte form) => form switch
    {
        0 => null,
        1 => ReadSqlConnection(ref reader),
        WithCurrentValues => ReadSqlConnection(ref reader) with { CurrentValues = ReadSqlSequenceValues(ref reader) },
        WithAdvisoryClaim => ReadSqlConnection(ref reader) with
        {
            CurrentValues = reader.ReadOptional(ReadSqlSequenceValues),
            Advisory = ReadSqlAdvisoryClaim(ref reader),
        },
        var flag => throw new CodecException($"this build does not know the form {flag} of a connection"),
    };

    public static void WriteTypeOrZero(CodecWriter writer, DatumType? type) => writer.WriteByte((byte)(type ?? DatumType.None));

    public static DatumType? ReadTypeOrZero(ref CodecReader reader) => reader.ReadOptionalEnum<DatumType>("type");

    public static void WriteOneIndex(CodecWriter writer, IndexSpec index) => writer.WriteList(ImmutableArray.Create(index), Write);

    public static IndexSpec ReadOneIndex(ref CodecReader reader)
    {
        var indexes = reader.ReadList(ReadIndexSpec);
        CodecException.ThrowIf(indexes.Length != 1, "an operation must add exactly one index");
        return indexes[0];
    }

    public static void WriteOneSuperRegion(CodecWriter writer, SuperRegion group) => writer.WriteList(ImmutableArray.Create(group), Write);

    public static SuperRegion ReadOneSuperRegion(ref CodecReader reader)
    {
        var groups = reader.ReadList(ReadSuperRegion);
        CodecException.ThrowIf(groups.Length != 1, "a change must set exactly one super region");
        return groups[0];
    }

    public static void WriteFields(CodecWriter writer, TableLocality.RegionalByRow byRow)
    {
        writer.WriteString(byRow.Column);
        writer.WriteByte((byte)byRow.Rehome);
        writer.WriteList(byRow.As?.Cases ?? [], Write);
    }

    public static TableLocality.RegionalByRow ReadTableLocalityRegionalByRow(ref CodecReader reader) => new(
        reader.ReadString(),
        Rehome: reader.ReadEnum<RehomePolicy>("rehome policy"),
        As: reader.ReadList(ReadRegionCase) is { IsEmpty: false } cases ? new(cases) : null);

    public static void Write(CodecWriter writer, TableInfo table)
    {
        writer.WriteInt64(table.Id);
        writer.WriteString(table.Database);
        Write(writer, writer.FieldVersion < WithFollowing && table.Spec.Locality is TableLocality.RegionalByRow byRow
            ? table.Spec with { Locality = byRow with { Follows = null } }
            : table.Spec);
        writer.WriteList(table.ColumnIds, static (writer, id) => writer.WriteInt32(id));
        writer.WriteInt32(table.SchemaVersion);
        writer.WriteString(table.HomeRegion);
        writer.WriteByte((byte)table.EffectiveGoal);
        writer.WriteList(table.Partitions, Write);
        WriteClosed(writer, table.Partitions);
        writer.WriteOptional(table.Becomes, Write);
        writer.WriteList(table.IndexStates, Write);
        writer.WriteInt32(table.MinSchemaVersion);
        foreach (var state in table.IndexStates)
        {
            writer.WriteTimestamp(state.ReadableFrom);
        }
    }

    public static TableInfo ReadTableInfo(ref CodecReader reader)
    {
        var table = new TableInfo(
            reader.ReadInt64(), reader.ReadString(), ReadTableSpec(ref reader), reader.ReadList(static (ref reader) => reader.ReadInt32()),
            reader.ReadInt32(), reader.ReadString(), reader.ReadEnum<SurvivalGoal>("survival goal"))
        {
            Partitions = ReadClosed(ref reader, reader.ReadList(ReadTablePartition)),
            Becomes = reader.ReadOptional(ReadTableLocality),
            IndexStates = reader.ReadList(ReadIndexState),
        };
        return table with { MinSchemaVersion = reader.ReadInt32(), IndexStates = ReadReadableFrom(ref reader, table.IndexStates) };
    }

    // Older clients refuse a table with further fields, so only the answers to newer requests have them.
    public static void WriteTableWithHistory(CodecWriter writer, TableInfo table)
    {
        Write(writer, table);
        writer.WriteStrings(table.FormerNames);
        writer.WriteList(table.ColumnHistories, Write);
    }

    public static TableInfo ReadTableWithHistory(ref CodecReader reader) =>
        ReadTableInfo(ref reader) with { FormerNames = reader.ReadStrings(), ColumnHistories = reader.ReadList(ReadColumnHistory) };

    public static void WriteTableWithExpiry(CodecWriter writer, TableInfo table)
    {
        Write(writer, table);
        writer.WriteOptional(table.Spec.Expiry, Write);
    }

    public static TableInfo ReadTableWithExpiry(ref CodecReader reader)
    {
        var table = ReadTableInfo(ref reader);
        return table with { Spec = table.Spec with { Expiry = reader.ReadOptional(ReadTableExpiry) } };
    }

    /// <summary>Writes the ids of the partitions that accept no new rows.</summary>
    public static void WriteClosed(CodecWriter writer, ImmutableArray<TablePartition> partitions) => writer.WriteList(
        partitions.RemoveAll(static partition => partition.TakesRows), static (writer, partition) => writer.WriteInt64(partition.Id));

    /// <summary>Reads which partitions accept no new rows, and returns the partitions with this information.</summary>
    public static ImmutableArray<TablePartition> ReadClosed(ref CodecReader reader, ImmutableArray<TablePartition> partitions)
    {
        var closed = reader.ReadList(static (ref reader) => reader.ReadInt64());
        return [.. partitions.Select(partition => closed.Contains(partition.Id) ? partition with { TakesRows = false } : partition)];
    }

    /// <summary>Reads from when each index can be read, and returns the states with these times.</summary>
    public static ImmutableArray<IndexState> ReadReadableFrom(ref CodecReader reader, ImmutableArray<IndexState> indexes)
    {
        var states = indexes.ToArray();
        for (var i = 0; i < states.Length; i++)
        {
            states[i] = states[i] with { ReadableFrom = reader.ReadTimestamp() };
        }

        return [.. states];
    }

    public static void Write(CodecWriter writer, OperationInfo operation)
    {
        var hasProgress = operation.Index is not null || operation.Examined > 0 || operation.Failure is not null;
        writer.WriteString(operation.Id);
        writer.WriteString(operation.Kind);
        writer.WriteString(operation.Database);
        writer.WriteOptional(operation.Table);
        writer.WriteString(operation.What);
        writer.WriteByte((byte)(
            (byte)operation.State | (operation.StartedAnew.IsEmpty ? 0 : WithLosses) | (hasProgress ? WithProgress : 0)));
        writer.WriteTimestamp(operation.Begun);
        writer.WriteOptional(operation.Ended);
        writer.WriteInt32(operation.Ranges);
        writer.WriteInt32(operation.RangesDone);
        writer.WriteOptional(operation.Waits);
        writer.WriteList(operation.Lost, Write);
        if (!operation.StartedAnew.IsEmpty)
        {
            writer.WriteList(operation.StartedAnew, Write);
        }

        if (hasProgress)
        {
            writer.WriteString(operation.Index ?? string.Empty);
            writer.WriteInt64(operation.Examined);
            writer.WriteOptional(operation.Failure);
            writer.WriteInt64(operation.Faults);
            writer.WriteList(operation.Findings, Write);
        }

        if (writer.FieldVersion > SinceAttribute.First)
        {
            writer.WriteOptional(operation.AsOf);
            if (operation.Failure is not null)
            {
                writer.WriteOptional(operation.FailureSqlState);
            }
        }
    }

    public static OperationInfo ReadOperationInfo(ref CodecReader reader)
    {
        var (id, kind, database) = (reader.ReadString(), reader.ReadString(), reader.ReadString());
        var (table, what, state) = (reader.ReadOptionalString(), reader.ReadString(), reader.ReadByte());
        var known = (OperationState)(state & ~(WithLosses | WithProgress));
        if (!Enum.IsDefined(known))
        {
            throw new CodecException($"this build does not know the operation state {state}");
        }

        var operation = new OperationInfo(
            id, kind, database, table, what, known,
            reader.ReadTimestamp(), reader.ReadOptionalTimestamp(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadOptionalString())
        {
            Lost = reader.ReadList(ReadLostRange),
            StartedAnew = (state & WithLosses) != 0 ? reader.ReadList(ReadRenewedRange) : [],
        };
        operation = (state & WithProgress) == 0 ? operation : operation with
        {
            Index = reader.ReadString() is { Length: > 0 } index ? index : null,
            Examined = reader.ReadInt64(),
            Failure = reader.ReadOptionalString(),
            Faults = reader.ReadInt64(),
            Findings = reader.ReadList(ReadIndexFinding),
        };
        return reader.FieldVersion == SinceAttribute.First ? operation : operation with
        {
            AsOf = reader.ReadOptionalTimestamp(),
            FailureSqlState = operation.Failure is null ? null : reader.ReadOptionalString(),
        };
    }

    // The last field of a request follows again with its newer fields. An older node refuses these bytes, instead of ignoring the fields.
    private static void WriteLast<T>(CodecWriter writer, T value, ItemWriter<T> write, bool hasNewerFields)
    {
        write(writer, value);
        if (hasNewerFields)
        {
            writer.WriteFieldVersion(NewerFields);
            write(writer, value);
        }
    }

    private static T ReadLast<T>(ref CodecReader reader, ItemReader<T> read)
    {
        var value = read(ref reader);
        if (reader.Remaining == 0)
        {
            return value;
        }

        reader.ReadFieldVersion("a request");
        return read(ref reader);
    }

    private static void WriteCase(CodecWriter writer, TableLocality.RegionalByRow byRow)
    {
        writer.WriteByte(byRow.Follows is null ? ByRow : ByRowFollowing);
        WriteFields(writer, byRow);
        if (byRow.Follows is { } parent)
        {
            Write(writer, parent);
        }
    }

    private static TableLocality.RegionalByRow ReadTableLocalityRegionalByRow(ref CodecReader reader, byte number) =>
        ReadTableLocalityRegionalByRow(ref reader) with { Follows = number == ByRow ? null : ReadRowParent(ref reader) };

    private static void WriteCase(CodecWriter writer, TableLocality.Global global)
    {
        writer.WriteByte(global.Except.IsEmpty ? GlobalEverywhere : GlobalExcept);
        if (!global.Except.IsEmpty)
        {
            WriteFields(writer, global);
        }
    }

    private static TableLocality.Global ReadTableLocalityGlobal(ref CodecReader reader, byte number) =>
        number == GlobalEverywhere ? new() : ReadTableLocalityGlobal(ref reader);

    private static ScanCondition ReadCondition(ref CodecReader reader, int depth)
    {
        var (column, number) = (reader.ReadString(), reader.ReadByte());
        if ((ScanOperator)number is ScanOperator.Or or ScanOperator.And)
        {
            if (depth >= ConditionDepthMax)
            {
                throw new CodecException($"a condition has more than {ScanCondition.DepthMax} levels");
            }

            return ScanCondition.Group((ScanOperator)number, reader.ReadList((ref r) => ReadCondition(ref r, depth + 1)));
        }

        var known = (ScanOperator)(number & ~HasPath);
        if (known is < ScanOperator.Equal or > ScanOperator.IsNotNull)
        {
            throw new CodecException($"this build does not know the operator {number}");
        }

        var comparison = new ScanCondition(column, known, reader.ReadDatum());
        return (number & HasPath) == 0 ? comparison : comparison.At(reader.ReadStrings());
    }
}
