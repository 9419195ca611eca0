namespace OrleansGeo.Localities;

/// <summary>The changes of tables that an open transaction has made, and that no other request sees.</summary>
internal interface ICatalogDraft
{
    /// <summary>The catalog of this node with the changes.</summary>
    SystemView View { get; }

    /// <summary>True if the transaction has created or holds the table with an id.</summary>
    bool Has(long table);
}
