namespace OrleansGeo.Protocol;

/// <summary>The kinds of objects in a database that take part in dependencies.</summary>
internal enum ObjectKind
{
    Schema,
    Table,

    /// <summary>A sequence of CREATE SEQUENCE.</summary>
    Sequence,

    /// <summary>The sequence of a serial or identity column.</summary>
    Serial,
    Column,

    /// <summary>The default of a column.</summary>
    Default,
    ForeignKey,

    /// <summary>A secondary index, or that of the primary key.</summary>
    Index,
    Collation,

    /// <summary>Any record, by its <see cref="TableDescriptor.Identity"/>. An <see cref="ObjectUse"/> refers to this.</summary>
    Record,
}

/// <summary>Identifies an object within its database.</summary>
/// <param name="Kind">Its kind.</param>
/// <param name="Id">The id of its table or sequence. For a column or its default, that is the identity of the table.</param>
/// <param name="Column">The id of its column.</param>
/// <param name="Name">The name of an object that has no id of its own.</param>
internal readonly record struct ObjectId(ObjectKind Kind, long Id = 0, int Column = 0, string Name = "")
{
    /// <summary>Returns the id of the table or sequence that a record defines.</summary>
    public static ObjectId Of(TableDescriptor relation) =>
        SequenceObjects.Is(relation.Spec) ? OfSequence(relation.Id) : OfTable(relation.Id);

    public static ObjectId OfSchema(string name) => new(ObjectKind.Schema, Name: name);

    public static ObjectId OfCollation(CollationSpec collation) =>
        new(ObjectKind.Collation, Name: QualifiedNames.Join(collation.Schema, collation.Name));

    public static ObjectId OfTable(long id) => new(ObjectKind.Table, id);

    public static ObjectId OfRecord(long identity) => new(ObjectKind.Record, identity);

    public static ObjectId OfSequence(long id) => new(ObjectKind.Sequence, id);

    public static ObjectId OfSerial(string storedName) => new(ObjectKind.Serial, Name: storedName);

    public static ObjectId OfIndex(string storedName) => new(ObjectKind.Index, Name: storedName);

    public static ObjectId OfColumn(long identity, int column) => new(ObjectKind.Column, identity, column);
}
