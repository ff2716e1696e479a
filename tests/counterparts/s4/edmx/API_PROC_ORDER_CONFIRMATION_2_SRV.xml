<?xml version="1.0" encoding="utf-8"?>
<!-- A test model with only the fields that Millrace uses. It is not SAP's model file. -->
<edmx:Edmx Version="1.0" xmlns:edmx="http://schemas.microsoft.com/ado/2007/06/edmx"
           xmlns:m="http://schemas.microsoft.com/ado/2007/08/dataservices/metadata">
  <edmx:DataServices m:DataServiceVersion="2.0">
    <Schema Namespace="API_PROC_ORDER_CONFIRMATION_2_SRV" xmlns="http://schemas.microsoft.com/ado/2008/09/edm">
      <EntityType Name="ProcOrdConf2Type">
        <Key><PropertyRef Name="ConfirmationGroup"/><PropertyRef Name="ConfirmationCount"/></Key>
        <Property Name="ConfirmationGroup" Type="Edm.String" MaxLength="10"/>
        <Property Name="ConfirmationCount" Type="Edm.String" MaxLength="8"/>
        <Property Name="OrderID" Type="Edm.String" MaxLength="12"/>
        <Property Name="OrderOperation" Type="Edm.String" MaxLength="4"/>
        <Property Name="ConfirmationYieldQuantity" Type="Edm.Decimal" Precision="13" Scale="3"/>
        <Property Name="ConfirmationScrapQuantity" Type="Edm.Decimal" Precision="13" Scale="3"/>
        <Property Name="ConfirmationUnit" Type="Edm.String" MaxLength="3"/>
        <Property Name="IsFinalConfirmation" Type="Edm.Boolean"/>
        <Property Name="FinalConfirmationType" Type="Edm.String" MaxLength="1"/>
        <Property Name="PostingDate" Type="Edm.DateTime"/>
        <Property Name="VarianceReasonCode" Type="Edm.String" MaxLength="4"/>
        <Property Name="ExternalSystemConfirmation" Type="Edm.Guid"/>
        <Property Name="APIConfHasNoGoodsMovements" Type="Edm.Boolean"/>
        <Property Name="IsReversed" Type="Edm.Boolean"/>
        <Property Name="IsReversal" Type="Edm.Boolean"/>
        <Property Name="OpConfirmedWorkQuantity2" Type="Edm.Decimal" Precision="13" Scale="3"/>
        <Property Name="OpWorkQuantityUnit2" Type="Edm.String" MaxLength="3"/>
        <Property Name="OpConfirmedWorkQuantity3" Type="Edm.Decimal" Precision="13" Scale="3"/>
        <Property Name="OpWorkQuantityUnit3" Type="Edm.String" MaxLength="3"/>
      </EntityType>
      <EntityContainer Name="Entities" m:IsDefaultEntityContainer="true">
        <EntitySet Name="ProcOrdConf2" EntityType="API_PROC_ORDER_CONFIRMATION_2_SRV.ProcOrdConf2Type"/>
        <FunctionImport Name="CancelProcOrdConf" EntitySet="ProcOrdConf2" ReturnType="API_PROC_ORDER_CONFIRMATION_2_SRV.ProcOrdConf2Type" m:HttpMethod="POST">
          <Parameter Name="ConfirmationGroup" Type="Edm.String" Mode="In"/>
          <Parameter Name="ConfirmationCount" Type="Edm.String" Mode="In"/>
        </FunctionImport>
      </EntityContainer>
    </Schema>
  </edmx:DataServices>
</edmx:Edmx>
