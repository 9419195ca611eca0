namespace OrleansGeo.Localities;

/// <summary>
/// The schema that a part of a request uses. Ranges refuse its calls if they know a version that means something else. It is a mutable
/// struct, so change it only through <see cref="RequestState.Schema"/>.
/// </summary>
internal struct RequestSchema
{
    /// <summary>
    /// The tables that the request uses, if their schema versions matter; null for none. A fork shares the tables found before it.
    /// </summary>
    public RequestSchemaVersions? Tables { get; set; }

    /// <summary>
    /// The answer depends on which indexes or partitions the tables have. So a node that knows a newer schema must not answer.
    /// </summary>
    public bool IsReliedOn { get; set; }

    /// <summary>
    /// The changes of the schema by the transaction of the request; null for none. A fork shares one that was set before it.
    /// </summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>
    /// Adds the version of a table, if it matters. Once one table matters, all tables are added: one whose version does not matter now may
    /// have changed when the request uses it again.
    /// </summary>
    public void AddVersionOf(TableDescriptor table)
    {
        if (Tables is not null || RequestSchemaVersions.Matters(table))
        {
            (Tables ??= new()).Add(table);
        }
    }

    /// <summary>Replaces the <see cref="Tables"/>, and sets <see cref="IsReliedOn"/>.</summary>
    public void RelyOn(RequestSchemaVersions? tables) => (Tables, IsReliedOn) = (tables, true);

    /// <summary>Continues a transaction. Ranges refuse its versions of the tables if newer ones mean something else.</summary>
    public void UseTablesOf(TransactionState transaction) => (Tables, IsReliedOn, Draft) = (transaction.Tables, true, transaction.Draft);

    /// <summary>Lets the following calls go without versions of tables, until a table is added.</summary>
    public void ForgetTables() => (Tables, IsReliedOn) = (null, false);

    /// <summary>Returns an operation with the schema version of the table of a range, if that version matters.</summary>
    public readonly RangeOperation WithVersion(RangeDescriptor range, RangeOperation operation, bool isStale) =>
        Tables?.WithVersion(range, operation, IsReliedOn, isStale) ?? operation;
}

/// <summary>
/// The catalogs in which a request has looked up the names of tables. It is a mutable struct, so change it only through
/// <see cref="WholeRequest.Names"/>.
/// </summary>
internal struct RequestNames
{
    /// <summary>The request does the work of <see cref="PastNames"/> itself.</summary>
    public bool AreChecked { get; set; }

    /// <summary>The tables of the view in which this attempt first looked up a name; null if it has not.</summary>
    public object? OfAttempt { get; set; }

    /// <summary>The tables of the catalog when the request first looked one up. All attempts share them.</summary>
    public ImmutableSortedDictionary<(string Database, string Table), TableRecord>? First { get; set; }
}
