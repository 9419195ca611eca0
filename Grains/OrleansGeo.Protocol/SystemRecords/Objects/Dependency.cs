namespace OrleansGeo.Protocol;

/// <summary>One object needs another. An object that depends on a column is owned by it, and is dropped with it.</summary>
/// <param name="Dependent">The object that needs the other.</param>
/// <param name="On">The other object.</param>
/// <param name="Record">The table or sequence whose record declares this.</param>
internal sealed record Dependency(ObjectId Dependent, ObjectId On, TableDescriptor Record)
{
    /// <summary>The position in <see cref="Record"/> of the column that is the dependent, owns it, or has it as its default.</summary>
    public int Position => Record.ColumnIds.IndexOf(On.Kind == ObjectKind.Column ? On.Column : Dependent.Column);

    /// <summary>The column at <see cref="Position"/>.</summary>
    public ColumnSpec Column => Record.Spec.Columns[Position];

    /// <summary>The foreign key that is the dependent.</summary>
    public ForeignKeySpec Key => Record.Spec.ForeignKeys.First(key => key.Name == Dependent.Name);

    /// <summary>The notice of a drop with CASCADE.</summary>
    public string Notice => $"drop cascades to {Description}";

    private string Description => Dependent.Kind switch
    {
        ObjectKind.Table => RowlessObjects.Describe(Record.Spec),
        ObjectKind.ForeignKey when Key.IsFollowing => $"the FOLLOWS clause of table {Record.Spec.Name}",
        ObjectKind.ForeignKey => $"constraint {Dependent.Name} on table {Record.Spec.Name}",
        ObjectKind.Default => $"the default of column {Column.Name} of table {Record.Spec.Name}",
        _ => $"sequence {Record.Spec.Name}",
    };

    /// <summary>Returns all that a record declares. A table that is being restored declares none yet.</summary>
    public static IEnumerable<Dependency> In(TableDescriptor record)
    {
        var spec = record.Spec;
        if (UnfinishedTables.IsName(spec.Name))
        {
            yield break;
        }

        yield return new(ObjectId.Of(record), ObjectId.OfSchema(QualifiedNames.SchemaOf(spec.Name)), record);
        yield return new(ObjectId.OfRecord(record.Identity), ObjectId.OfTable(record.Id), record);
        foreach (var used in ObjectUses.Of(record).Select(static use => use.Record).Distinct())
        {
            yield return new(ObjectId.Of(record), ObjectId.OfRecord(used), record);
        }

        foreach (var collation in ObjectUses.CollationsIn(record).Select(static one => ObjectId.OfCollation(one.Collation)).Distinct())
        {
            yield return new(ObjectId.Of(record), collation, record);
        }

        if (spec.Kind != RecordKind.Table)
        {
            yield break;
        }

        foreach (var key in spec.ForeignKeys.Where(static key => key.Link is not null))
        {
            yield return new(new(ObjectKind.ForeignKey, record.Id, Name: key.Name), ObjectId.OfTable(key.Link!.Parent), record);
        }

        foreach (var index in spec.Indexes.Select(static index => index.Name).Append(spec.KeyName()).Distinct())
        {
            yield return new(ObjectId.OfIndex(QualifiedNames.Beside(spec.Name, index)), ObjectId.OfTable(record.Id), record);
        }

        for (var i = 0; i < spec.Columns.Length; i++)
        {
            var (column, id) = (spec.Columns[i], ObjectId.OfColumn(record.Identity, record.ColumnIds[i]));
            if (column.UsedSequence is { } used)
            {
                yield return new(id with { Kind = ObjectKind.Default }, ObjectId.OfSequence(used), record);
            }

            foreach (var owned in column.OwnedSequences)
            {
                yield return new(ObjectId.OfSequence(owned), id, record);
            }

            if (column is { Sequence: not null, SequenceLimits: null })
            {
                yield return new(ObjectId.OfSerial(QualifiedNames.Beside(spec.Name, SerialNames.Of(spec, column))), id, record);
            }
        }
    }

    /// <summary>Returns the message of the error 2BP01, for a drop without CASCADE of something such as "table orders".</summary>
    public string RefusalOf(string dropped) => $"cannot drop {dropped} because {Description} depends on it; use CASCADE to drop that too";
}
