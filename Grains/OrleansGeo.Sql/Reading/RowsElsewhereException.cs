namespace OrleansGeo.Sql.Reading;

/// <summary>The first rows that a transaction needs are in one other region, where it should run. It has done nothing yet.</summary>
internal sealed class RowsElsewhereException(RequestHome home) : Exception("the rows of the transaction are in another region")
{
    public RequestHome Home => home;
}
